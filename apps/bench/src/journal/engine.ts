/** The journal's storage engine alone, with one durable batch per event. */
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { ownVersion } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { measure } from './load.ts';

const encoder = new TextEncoder();

await inFolder(async (directory) => {
  const store = await openLsmStore({ directory, fileSystem: nodeFileSystem() });
  const about = {
    name: '@ds/storage-lsm',
    version: ownVersion('@ds/storage-lsm'),
    configuration: 'defaults, a durable batch for each event',
  };
  let last = 0;
  const log = {
    append: (_: string, event: object) => {
      last += 1;
      const key = new Uint8Array(8);
      new DataView(key.buffer).setFloat64(0, last);
      const value = encoder.encode(JSON.stringify(event));
      return store.write([{ type: 'put', key, value }], { durable: true });
    },
  };
  await measure(about, log, ['bare groups']);
  await store.close();
});
