import { type Kv, KvError, openKv } from '@ds/kv';
import { openSharded } from '@ds/shard';
import { MemoryStore } from '@ds/storage/memory';
import { openTransactions } from '@ds/txn';
import { expect, it, onTestFinished } from 'vitest';

const DENIALS = {
  'no privilege': new KvError('KV_REJECTED', 'permission denied'),
  'a read-only session': new KvError('KV_UNAVAILABLE', 'read-only', { cause: { code: '25006' } }),
};

/** Two shards. Each process sees them through `check`, which may throw before a write. */
async function bank() {
  const stores = [
    await openKv({ store: new MemoryStore() }),
    await openKv({ store: new MemoryStore() }),
  ];
  onTestFinished(async () => void (await Promise.all(stores.map((each) => each.close()))));
  return async function open(check = (_write: unknown): void => {}) {
    const [a, b] = stores.map((kv): Kv => {
      const writes = (['put', 'delete', 'batch'] as const).map((method) => [
        method,
        async (...args: unknown[]) => {
          check(args[0]);
          return Reflect.apply(kv[method], kv, args);
        },
      ]);
      return { ...kv, ...Object.fromEntries(writes) };
    }) as [Kv, Kv];
    const kv = await openSharded({ name: 'bank', map: a, shards: { a, b }, splitAt: ['m'] });
    const db = await openTransactions({ kv, encoding: 'json', recoveryMs: 100 });
    onTestFinished(() => db.close().then(() => kv.close()));
    return { kv, db };
  };
}

it.each(Object.entries(DENIALS))(
  'a transaction that only reads works with %s',
  async (_, denial) => {
    const open = await bank();
    const { kv } = await open();
    await Promise.all([kv.put('ada', '70'), kv.put('zoe', '30')]);
    let attempts = 0;
    const { db } = await open(() => {
      attempts += 1;
      throw denial;
    });
    const report = () =>
      db.run(async (tx) => [await tx.get('ada'), await tx.get('kim'), (await tx.range()).length]);

    expect(await report()).toEqual([70, undefined, 2]);
    const atFirst = attempts;
    expect(await report()).toEqual([70, undefined, 2]);
    expect(attempts).toBe(atFirst);
    await expect(db.run((tx) => tx.put('ada', 0))).rejects.toThrow(denial.message);
  },
);

it('a reader without write access sees a commit whose intents are still in place', async () => {
  const open = await bank();
  const seen = new Set<number>();
  const { db: writer } = await open();
  const { db: reader } = await open(() => {
    throw DENIALS['no privilege'];
  });
  // The writer dies at each of its batches in turn.
  for (let last = 1, hasDied = true; hasDied; last += 1) {
    await writer.run((tx) => Promise.all([tx.put('ada', 0), tx.put('zoe', 0)]));
    let batches = 0;
    const { db: dying } = await open((write) => {
      if (Array.isArray(write) && ++batches > last) throw new KvError('KV_UNAVAILABLE', 'dead');
    });
    const isCommitted = await dying
      .run((tx) => Promise.all([tx.put('ada', last), tx.put('zoe', -last)]))
      .then(
        () => true,
        () => false,
      );
    await dying.close();
    hasDied = batches > last;
    if (!isCommitted) continue;
    const rows = await reader.run((tx) => tx.range());
    expect(rows.map(({ value }) => value)).toEqual([last, -last]);
    seen.add(last);
  }
  expect(seen.size).toBeGreaterThan(1);
});
