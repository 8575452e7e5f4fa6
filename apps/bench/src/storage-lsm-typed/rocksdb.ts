/** RocksDB through `@harperfast/rocksdb-js`, with its defaults and its synchronous get. */
import { peer, peerVersion } from '../contender.ts';
import {
  type Customer,
  type Database,
  runTyped,
  sumOfAges,
} from '../storage-btree-typed/workload.ts';

const NAME = '@harperfast/rocksdb-js';

interface Rocks extends Pick<Database, 'put' | 'close'> {
  getSync: Database['get'];
  transaction(work: (transaction: { putSync: Database['put'] }) => void): Promise<unknown>;
  getRange(range: { start: string; limit: number }): Iterable<{ value: Customer }>;
}

const { RocksDatabase } = await peer<{ RocksDatabase: { open(path: string): Rocks } }>(NAME);

await runTyped({
  name: 'rocksdb-js',
  version: peerVersion(NAME),
  configuration: 'defaults, getSync',
  open(path) {
    const db = RocksDatabase.open(path);
    return {
      put: (key, value) => db.put(key, value),
      batch: (rows) =>
        db.transaction((transaction) => {
          for (const [key, value] of rows) transaction.putSync(key, value);
        }),
      get: (key) => db.getSync(key),
      page: (start, limit) => sumOfAges(db.getRange({ start, limit })),
      close: () => db.close(),
    };
  },
});
