import { fileURLToPath } from 'node:url';
import { ownVersion } from '../contender.ts';
import { measureInChromium, readSettings } from './chromium.ts';

const { engine, tab } = readSettings();
const name = `@ds/storage-${engine}`;
await measureInChromium(
  'ours',
  { name, version: ownVersion(name), configuration: `defaults, in the ${tab} tab` },
  // The built entry, because only that includes the default worker.
  fileURLToPath(import.meta.resolve(`${name}/tabs`)),
);
