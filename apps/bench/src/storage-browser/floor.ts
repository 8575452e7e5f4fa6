/** A baseline for opening: one file of the origin private file system, without a store. */
import { measureInChromium, PAGE } from './chromium.ts';

await measureInChromium(
  'floor',
  { name: 'floor', version: '', configuration: 'opens and reads one file' },
  { entries: { workload: `${PAGE}/floor.ts` } },
);
