/** LMDB through the lmdb package, with its defaults. */
import { peer, peerVersion } from '../contender.ts';
import type { Customer } from '../storage-btree-typed/workload.ts';
import { runReaders } from './workload.ts';

interface Lmdb {
  put(key: string, value: Customer): Promise<unknown>;
  get(key: string): Customer | undefined;
  resetReadTxn(): void;
  close(): unknown;
}

const lmdb = await peer<{ open(options: object): Lmdb }>('lmdb');

await runReaders({
  name: 'lmdb',
  version: peerVersion('lmdb'),
  configuration: 'defaults',
  openWriter: async (path) => lmdb.open({ path }),
  async openReader(path) {
    const db = lmdb.open({ path, readOnly: true });
    return { get: (key) => db.get(key), refresh: () => db.resetReadTxn(), close: () => db.close() };
  },
});
