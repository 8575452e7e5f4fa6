/** Writes values through a write-behind queue until kill.slow.test.ts kills it. */
import { closeSync, openSync, writeSync } from 'node:fs';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { Cache } from '../../src/index.ts';
import { openWriteBehind } from '../../src/write-behind.ts';

const KEYS = 20;

/**
 * The database is an append-only file with one line per value. `first` exceeds all values in it.
 */
const [folder = '.', first = '1', until = 'killed'] = process.argv.slice(2);
const database = openSync(`${folder}/database`, 'a');
const acknowledged = openSync(`${folder}/acknowledged`, 'a');
const store = await openLsmStore({ fileSystem: nodeFileSystem(), directory: `${folder}/queue` });
const writes = await openWriteBehind<string, number>({
  cache: new Cache({ maxEntries: 5 }),
  store,
  delayMs: 2,
  maxBatch: 8,
  write: async (changes) => {
    for (const { key, value } of changes) writeSync(database, `${key} ${value}\n`);
  },
});

if (until === 'killed') {
  let value = Number(first);
  const change = async (): Promise<never> => {
    for (;;) {
      const mine = value++;
      const key = `key${mine % KEYS}`;
      await writes.set(key, mine);
      writeSync(acknowledged, `${key} ${mine}\n`);
      process.stdout.write('.');
    }
  };
  await Promise.all(Array.from({ length: 8 }, change));
}
await writes.close();
await store.close();
closeSync(database);
closeSync(acknowledged);
