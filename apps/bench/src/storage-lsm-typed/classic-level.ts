/** LevelDB through classic-level, with JSON values and its synchronous get. */
import { peer, peerVersion } from '../contender.ts';
import { type Customer, type Database, runTyped } from '../storage-btree-typed/workload.ts';

interface Level extends Pick<Database, 'put' | 'close'> {
  open(): Promise<void>;
  getSync: Database['get'];
  batch(operations: object[]): Promise<void>;
  iterator(range: { gte: string; limit: number }): { all(): Promise<[string, Customer][]> };
}

const { ClassicLevel } = await peer<{ ClassicLevel: new (path: string, options: object) => Level }>(
  'classic-level',
);

await runTyped({
  name: 'classic-level',
  version: peerVersion('classic-level'),
  configuration: "valueEncoding 'json', getSync",
  async open(path) {
    const db = new ClassicLevel(path, { valueEncoding: 'json' });
    await db.open();
    return {
      put: (key, value) => db.put(key, value),
      batch: (rows) => db.batch(rows.map(([key, value]) => ({ type: 'put', key, value }))),
      get: (key) => db.getSync(key),
      page: async (gte, limit) =>
        (await db.iterator({ gte, limit }).all()).reduce((sum, [, { age }]) => sum + age, 0),
      close: () => db.close(),
    };
  },
});
