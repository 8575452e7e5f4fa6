/** The LSM store that the transactions and the plain batches share. Its first user loads it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { KeyValueStore } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { workerCompactor } from '@ds/storage-lsm/node';
import { FOLDER, load } from './workload.ts';

export async function openEngine(): Promise<KeyValueStore> {
  const directory = join(FOLDER, 'lsm');
  const open = () =>
    openLsmStore({ directory, fileSystem: nodeFileSystem(), compactor: workerCompactor() });
  if (!existsSync(directory)) {
    const store = await open();
    await load('the LSM store', (rows) =>
      store.write(rows.map(({ key, value }) => ({ type: 'put', key, value }))),
    );
    await store.close();
  }
  return open();
}
