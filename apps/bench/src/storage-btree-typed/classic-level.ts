/** LevelDB through classic-level, with JSON values and its synchronous get. */
import { peer, peerFile, peerVersion } from '../contender.ts';
import { type Customer, END_OF_USERS, runTyped, textKey } from './workload.ts';

type Entries = [string, Customer][];

interface Level {
  open(): Promise<void>;
  put(key: string, value: Customer, options?: { sync: boolean }): Promise<void>;
  getSync(key: string): Customer | undefined;
  batch(operations: object[]): Promise<void>;
  iterator(range: { gte: string; lt?: string; limit?: number }): {
    all(): Promise<Entries>;
    nextv(count: number): Promise<Entries>;
    close(): Promise<void>;
  };
  close(): Promise<void>;
}

const sumOfAges = (entries: Entries): number => entries.reduce((sum, [, { age }]) => sum + age, 0);

const { ClassicLevel } = await peer<{ ClassicLevel: new (path: string, options: object) => Level }>(
  'classic-level',
);

await runTyped({
  name: 'classic-level',
  version: peerVersion('classic-level'),
  configuration: "valueEncoding 'json', getSync",
  startup: {
    cwd: peerFile('..'),
    open: "new (await import('classic-level')).ClassicLevel(path, { valueEncoding: 'json' })",
    key: textKey(0),
  },
  async open(path, { durable }) {
    const db = new ClassicLevel(path, { valueEncoding: 'json' });
    await db.open();
    const options = durable ? { sync: true } : undefined;
    return {
      put: (user, value) => db.put(textKey(user), value, options),
      batch: (rows) =>
        db.batch(rows.map(([user, value]) => ({ type: 'put', key: textKey(user), value }))),
      get: (user) => db.getSync(textKey(user)),
      page: async (start, limit) =>
        sumOfAges(await db.iterator({ gte: textKey(start), limit }).all()),
      async scan() {
        const iterator = db.iterator({ gte: textKey(0), lt: textKey(END_OF_USERS) });
        let sum = 0;
        for (;;) {
          const entries = await iterator.nextv(1_000);
          if (entries.length === 0) break;
          sum += sumOfAges(entries);
        }
        await iterator.close();
        return sum;
      },
      close: () => db.close(),
    };
  },
});
