import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { ownVersion } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { measureInChromium, readSettings } from './chromium.ts';

const { engine, tab } = readSettings();
const name = `@ds/storage-${engine}`;
const connect = engine === 'lsm' ? 'connectLsm' : 'connectBtree';
// The built entry, because only that includes the default worker.
const entry = fileURLToPath(import.meta.resolve(`${name}/tabs`));

await inFolder(async (folder) => {
  // Only what a page imports. The entry's export for custom workers holds the engine a second time.
  const library = `${folder}/library.js`;
  writeFileSync(library, `export { ${connect} } from ${JSON.stringify(entry)};`);
  await measureInChromium(
    'ours',
    { name, version: ownVersion(name), configuration: `defaults, in the ${tab} tab` },
    library,
  );
});
