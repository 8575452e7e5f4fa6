/** LMDB through the lmdb package, whose default encoding is MessagePack. */
import { peer, peerVersion } from '../contender.ts';
import {
  type Customer,
  END_OF_USERS,
  keyOf,
  runTyped,
  sumOfAges,
  type UserKey,
} from './workload.ts';

interface Lmdb {
  put(key: UserKey, value: Customer): Promise<unknown>;
  close(): unknown;
  readonly flushed: PromiseLike<unknown>;
  get(key: UserKey): Customer | undefined;
  batch(write: () => void): Promise<unknown>;
  getRange(range: { start: UserKey; end?: UserKey; limit?: number }): Iterable<{ value: Customer }>;
}

export async function runLmdb(name: string, configuration: string, options: object): Promise<void> {
  const lmdb = await peer<{ open(options: object): Lmdb }>('lmdb');
  await runTyped({
    name,
    version: peerVersion('lmdb'),
    configuration,
    open(path, { durable }) {
      const db = lmdb.open({ path, noSync: !durable, ...options });
      return {
        async put(user, value) {
          await db.put(keyOf(user), value);
          if (durable) await db.flushed;
        },
        batch: (rows) =>
          db.batch(() => {
            for (const [user, value] of rows) db.put(keyOf(user), value);
          }),
        get: (user) => db.get(keyOf(user)),
        page: (start, limit) => sumOfAges(db.getRange({ start: keyOf(start), limit })),
        scan: () => sumOfAges(db.getRange({ start: keyOf(0), end: keyOf(END_OF_USERS) })),
        close: () => db.close(),
      };
    },
  });
}
