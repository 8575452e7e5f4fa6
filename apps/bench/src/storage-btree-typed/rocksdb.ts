/** RocksDB through `@harperfast/rocksdb-js`, with its defaults and its synchronous get. */
import { peer, peerVersion } from '../contender.ts';
import {
  type Customer,
  END_OF_USERS,
  keyOf,
  runTyped,
  sumOfAges,
  type UserKey,
} from './workload.ts';

const NAME = '@harperfast/rocksdb-js';

interface Rocks {
  put(key: UserKey, value: Customer): Promise<unknown>;
  close(): unknown;
  getSync(key: UserKey): Customer | undefined;
  syncWal(): Promise<void>;
  transaction(
    work: (transaction: { putSync(key: UserKey, value: Customer): void }) => void,
  ): Promise<unknown>;
  getRange(range: { start: UserKey; end?: UserKey; limit?: number }): Iterable<{ value: Customer }>;
}

const { RocksDatabase } = await peer<{ RocksDatabase: { open(path: string): Rocks } }>(NAME);

await runTyped({
  name: 'rocksdb-js',
  version: peerVersion(NAME),
  configuration: 'defaults, getSync',
  open(path, { durable }) {
    const db = RocksDatabase.open(path);
    return {
      async put(user, value) {
        await db.put(keyOf(user), value);
        if (durable) await db.syncWal();
      },
      batch: (rows) =>
        db.transaction((transaction) => {
          for (const [user, value] of rows) transaction.putSync(keyOf(user), value);
        }),
      get: (user) => db.getSync(keyOf(user)),
      page: (start, limit) => sumOfAges(db.getRange({ start: keyOf(start), limit })),
      scan: () => sumOfAges(db.getRange({ start: keyOf(0), end: keyOf(END_OF_USERS) })),
      close: () => db.close(),
    };
  },
});
