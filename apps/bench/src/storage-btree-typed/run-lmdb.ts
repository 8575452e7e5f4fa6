/** LMDB through the lmdb package, whose default encoding is MessagePack. */
import { peer, peerVersion } from '../contender.ts';
import { type Customer, type Database, runTyped, sumOfAges } from './workload.ts';

interface Lmdb extends Pick<Database, 'put' | 'get' | 'close'> {
  batch(write: () => void): Promise<unknown>;
  getRange(range: { start: string; limit: number }): Iterable<{ value: Customer }>;
}

export async function runLmdb(name: string, configuration: string, options: object): Promise<void> {
  const lmdb = await peer<{ open(options: object): Lmdb }>('lmdb');
  await runTyped({
    name,
    version: peerVersion('lmdb'),
    configuration,
    awaitedPuts: 2_000,
    open(path) {
      const db = lmdb.open({ path, ...options });
      return {
        put: (key, value) => db.put(key, value),
        batch: (rows) =>
          db.batch(() => {
            for (const [key, value] of rows) db.put(key, value);
          }),
        get: (key) => db.get(key),
        page: (start, limit) => sumOfAges(db.getRange({ start, limit })),
        close: () => db.close(),
      };
    },
  });
}
