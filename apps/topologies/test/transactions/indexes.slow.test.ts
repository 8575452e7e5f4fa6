import { setImmediate } from 'node:timers/promises';
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { jsonKv, type Kv, KvError, openKv, type Write } from '@ds/kv';
import { encodeEnvelope } from '@ds/kv/internal';
import { openIndexed, openSharded, type ShardedOptions } from '@ds/shard';
import { simulation } from '@ds/sim/vitest';
import { MemoryStore } from '@ds/storage/memory';
import { openTransactions } from '@ds/txn';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findIndexBug, INDEX_MUTANTS } from './index-plants.ts';
import { runIndexes } from './indexes.ts';

simulation(
  'every index query equals a scan of a committed state, and unique keys stay unique',
  { seeds: 10, shrinkRuns: 0 },
  (seed) => runIndexes(seed),
);

it.each(Object.keys(INDEX_MUTANTS.plants))('a planted bug is caught: %s', async (name) => {
  const options = { firstSeed: 1, seeds: 100, signal: new AbortController().signal, progress() {} };
  expect(await findIndexBug(INDEX_MUTANTS, name, options)).toMatchObject({ caught: true });
});

type Around = (shard: string, method: string, args: unknown[]) => unknown;
const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
const by = (name: string) => (value: Uint8Array) => [JSON.parse(text(value))[name] ?? []].flat();
const indexes = { city: { keys: by('city') }, email: { unique: true, keys: by('email') } };
const never = new Promise<never>(() => {});

/** Three shards, by range unless `layout` says otherwise. `around` precedes each call of a process. */
async function cluster(layout: Partial<ShardedOptions> = { splitAt: ['h', 'q'] }) {
  const clock = new ManualClock({ wallMs: 1e12 });
  let isRunning = true;
  const ticking = (async () => {
    for (; isRunning; await setImmediate()) clock.advance(5);
  })();
  onTestFinished(() => {
    isRunning = false;
    return ticking;
  });
  const node = () => openKv({ store: new MemoryStore() });
  const stores = { a: await node(), b: await node(), c: await node() };
  const map = await node();
  async function open(around: Around = () => {}, own: Partial<ShardedOptions> = {}) {
    const link = ([id, store]: [string, Kv]) => {
      const calls = (['get', 'range', 'put', 'delete', 'batch'] as const).map((method) => [
        method,
        async (...args: unknown[]) => {
          await around(id, method, args);
          return Reflect.apply(store[method], store, args);
        },
      ]);
      return [id, { ...store, ...Object.fromEntries(calls) }];
    };
    const shards = Object.fromEntries(Object.entries(stores).map(link));
    const kv = await openSharded({ name: 'users', map, shards, indexes, clock, ...layout, ...own });
    onTestFinished(() => kv.close());
    const options = { clock, encoding: 'json', asyncContext: false, recoveryMs: 200 } as const;
    return { kv, db: await openTransactions({ kv, ...options }) };
  }
  /** A process that dies before the write that `isFatal` selects. Resolves when it has. */
  async function dieDuring(writes: object, isFatal: (batch: Write[]) => boolean, own = {}) {
    let died = (): void => {};
    let isDead = false;
    const { db } = await open((_, method, [batch]) => {
      isDead ||= method === 'batch' && isFatal(batch as Write[]);
      if (!isDead) return;
      died();
      throw new KvError('KV_UNAVAILABLE', 'the process is dead');
    }, own);
    await new Promise<void>((resolve) => {
      died = resolve;
      db.run((tx) =>
        Promise.all(Object.entries(writes).map(([key, value]) => tx.put(key, value))),
      ).catch(() => {});
    });
  }
  return { clock, stores, open, dieDuring };
}

const puts = (batch: Write[], pattern: RegExp): boolean =>
  batch.some(
    (write) =>
      write.type === 'put' && pattern.test(String.fromCharCode(...(write.value as Uint8Array))),
  );
const beforeCommit = (batch: Write[]): boolean => puts(batch, /^\xf5txn.\cC/s);
const afterCommit = () => {
  let isCommitted = false;
  return (batch: Write[]): boolean => {
    if (isCommitted) return true;
    isCommitted = beforeCommit(batch);
    return false;
  };
};

describe.each([{ splitAt: ['h', 'q'] }, { by: 'hash' as const }])('shards %j', (layout) => {
  it('commits within a shard by one write to that shard, and resolves its lost reply', async () => {
    const { open } = await cluster(layout);
    let calls: string[] = [];
    let losesReply = false;
    const { kv, db } = await open((shard, method) => void calls.push(`${method} ${shard}`));
    const keys = [...'rstuvwxyz0123456789'].filter((key) => kv.shardOf(key) === 'c').slice(0, 2);
    await db.run((tx) => tx.put(keys[0]!, 1));
    // The first write of an interval is followed by that of the watermark.
    await setImmediate();
    calls = [];
    await db.run(async (tx) => tx.put(keys[1]!, await tx.get(keys[0]!)));
    expect(calls.filter((call) => !call.startsWith('get'))).toEqual(['batch c']);

    const stop = new AbortController();
    const batch: Kv['batch'] = async (...args) => {
      const version = await kv.batch(...args);
      if (losesReply) stop.abort();
      return losesReply ? never : version;
    };
    const unlucky = await openTransactions({ kv: { ...kv, batch }, encoding: 'json' });
    losesReply = true;
    const error = await unlucky
      .run((tx) => tx.put(keys[1]!, 2), { signal: stop.signal })
      .catch((reason) => reason);
    expect(error).toMatchObject({ code: 'TXN_UNCERTAIN', mayHaveCommitted: true });
    expect(await db.resolve(error.id)).toBe('committed');
    await kv.drainShard('c');
    await expect(db.resolve(error.id)).rejects.toThrow(/shard has been removed/);
  });

  it.each(['a', 'b', 'c'])('commits on the other shards while %s is down', async (down) => {
    const { open, clock } = await cluster(layout);
    let isDown = false;
    const outage: Around = (shard) => {
      if (isDown && shard === down) throw new KvError('KV_UNAVAILABLE', 'no server answers');
    };
    const { kv, db } = await open(outage);
    const names = [...'abcdefghijklmnopqrstuvwxyz'];
    const healthy = names.filter((key) => kv.shardOf(key) !== down);
    const lost = names.find((key) => !healthy.includes(key))!;
    isDown = true;
    await db.run((tx) => Promise.all(healthy.map((key) => tx.put(key, 1))));
    await db.run((tx) => tx.delete(healthy[0]!));
    await db.run((tx) => Promise.all(healthy.slice(1, -1).map((key) => tx.delete(key))));
    const late = await open(outage);
    const absent = ['1', '2', '3', 'k1', 'k2', 'x1', 'x2'].filter(
      (key) => kv.shardOf(key) !== down,
    );
    const values = await late.db.run((tx) =>
      Promise.all([...absent, ...healthy].map((key) => tx.get(key))),
    );
    expect(values.filter((value) => value !== undefined)).toEqual([1]);
    await expect(db.run((tx) => tx.put(lost, 1))).rejects.toMatchObject({
      code: 'TXN_UNAVAILABLE',
      mayHaveCommitted: false,
    });

    isDown = false;
    const stored = async () => (await kv.range({ gte: '0' })).entries.map(({ key }) => text(key));
    for (let left = 100; left > 0 && (await stored()).length > 1; left -= 1) await sleep(clock, 50);
    expect(await stored()).toEqual([healthy.at(-1)]);
  });
});

describe('an undecided transaction', () => {
  it.each([
    ['before', 'Oslo', () => beforeCommit],
    ['after', 'Rome', afterCommit],
  ])(
    'that died %s its commit is invisible to queries, reads and watches',
    async (_, city, fatal) => {
      const { open, dieDuring } = await cluster();
      const store = await openKv({ store: new MemoryStore() });
      const own = {
        indexes: { ...indexes, far: { scope: 'global', store, keys: by('city') } },
      } as const;
      const { kv, db } = await open(undefined, own);
      for (const name of ['city', 'far']) await kv.index(name).build();
      await db.run((tx) => Promise.all(['ada', 'zoe'].map((key) => tx.put(key, { city: 'Oslo' }))));
      const changes = jsonKv<{ city: string }>(db.kv).watch('')[Symbol.asyncIterator]();
      while ((await changes.next()).value.type !== 'current');
      const next = changes.next();

      await dieDuring({ ada: { city: 'Rome' }, zoe: { city: 'Rome' } }, fatal(), own);
      while ((await kv.index('far').lag()).records > 0) await setImmediate();
      for (const name of ['city', 'far']) {
        const { entries } = await kv.index(name).query();
        expect(entries.map(({ indexKey, value }) => [indexKey, JSON.parse(text(value))])).toEqual(
          Array(2).fill([[city], { city }]),
        );
        expect(await kv.index(name).verify()).toMatchObject({ ok: true });
      }
      expect((await jsonKv(db.kv).get('ada'))?.value).toEqual({ city });
      expect((await jsonKv(db.kv).range({ limit: 1 })).entries).toMatchObject([
        { key: 'ada', value: { city } },
      ]);
      await expect(db.kv.put('ada', '1')).rejects.toMatchObject({ code: 'KV_UNSUPPORTED' });

      // The watcher resolves the intents itself. After a rollback, the next change is a later write.
      while ((await kv.range({ gte: 'a' })).entries.some(({ value }) => value[0] === 0xf5))
        await setImmediate();
      if (city === 'Oslo') await db.run((tx) => tx.put('ada', { city: 'Rome' }));
      expect((await next).value).toMatchObject({ type: 'put', value: { city: 'Rome' } });
      await changes.return!();
    },
  );

  it('whose record lacks its entries is reported by verify', async () => {
    const { open, dieDuring, stores } = await cluster();
    const { kv, db } = await open();
    await kv.index('city').build();
    await db.run((tx) => tx.put('zoe', { city: 'Oslo' }));
    await dieDuring({ ada: 1, zoe: { city: 'Oslo', age: 1 } }, beforeCommit);
    const [entry] = (await stores.c.range({ prefix: Uint8Array.of(0, 4) })).entries;
    await stores.c.delete(entry!.key);
    expect(await kv.index('city').verify()).toMatchObject({ ok: false, missing: 1 });
  });
});

describe('a query in a transaction', () => {
  it('sees its own writes, also on an unsharded store', async () => {
    const kv = await openIndexed(await openKv({ store: new MemoryStore() }), { indexes });
    await kv.index('city').build();
    await using db = await openTransactions({ kv, encoding: 'json' });
    await db.run((tx) => Promise.all([...'abc'].map((key) => tx.put(key, { city: 'Oslo' }))));
    const rows = await db.run(async (tx) => {
      await Promise.all([
        tx.delete('a'),
        tx.put('b', { city: 'Rome' }),
        tx.put('d', { city: 'Oslo' }),
      ]);
      return tx.query('city', { eq: 'Oslo', limit: 2 });
    });
    expect(rows).toEqual(
      [...'cd'].map((key) => ({ key, value: { city: 'Oslo' }, indexKey: ['Oslo'] })),
    );
    await expect(db.run((tx) => tx.query('town'))).rejects.toMatchObject({
      code: 'SHARD_INDEX_NOT_READY',
    });
    await expect(db.run((tx) => tx.query('city', { cursor: '' } as object))).rejects.toThrow(
      TypeError,
    );
    await expect(db.run((tx) => tx.query('city', { eq: Number.NaN }))).rejects.toThrow(RangeError);
  });

  it('reports an index whose function has changed, instead of retrying until its timeout', async () => {
    const { open } = await cluster();
    const { kv, db } = await open();
    await kv.index('city').build();
    await db.run((tx) => tx.put('ada', { city: 'Oslo', town: 'Rome' }));
    const changed = await open(undefined, { indexes: { city: { keys: by('town') } } });
    await expect(changed.db.run((tx) => tx.query('city'))).rejects.toMatchObject({
      code: 'TXN_CORRUPT',
      keys: ['ada'],
      attempts: 2,
    });
  });

  it('does not keep the transaction from correcting a value that is unindexed', async () => {
    const { kv, db } = await (await cluster()).open();
    await kv.index('city').build();
    await kv.put('ada', encodeEnvelope({ type: 'value', value: new TextEncoder().encode('null') }));
    await db.run(async (tx) => {
      if ((await tx.query('city')).length === 0) await tx.put('ada', { city: 'Oslo' });
    });
    expect(await db.run((tx) => tx.query('city'))).toMatchObject([{ key: 'ada' }]);
  });

  it('never misses a key that moves away before each read of the index', async () => {
    const { open } = await cluster();
    // The reader's calls wait for the mover, which must therefore not see the reader's claim.
    const mover = await open((_, method, [key]) =>
      method === 'get' && text(key as Uint8Array).endsWith('txn/queue') ? never : undefined,
    );
    await mover.kv.index('city').build();
    await mover.db.run((tx) => tx.put('zoe', { city: 'Oslo' }));
    let previous: Promise<unknown> = Promise.resolve();
    const { db } = await open((shard, method, [bounds]) => {
      if (method !== 'range' || shard === 'b' || (bounds as { gte?: Uint8Array }).gte?.[1] !== 4)
        return;
      const [from, to] = shard === 'a' ? ['ada', 'zoe'] : ['zoe', 'ada'];
      const turn = previous.then(() =>
        mover.db.run((tx) => Promise.all([tx.put(from, {}), tx.put(to, { city: 'Oslo' })])),
      );
      previous = turn.then(() => setImmediate());
      return turn;
    });
    const reading = db.run((tx) => tx.query('city', { eq: 'Oslo' }), { maxAttempts: 1 });
    await expect(reading).rejects.toThrow(/deletions kept disturbing/);
  });
});

describe('a unique index', () => {
  it('admits one of several concurrent records, and lets a key change hands', async () => {
    const { open } = await cluster();
    const { kv, db } = await open();
    await kv.index('email').build();
    const results = await Promise.allSettled(
      ['ada', 'kim', 'zoe'].map(async (key) =>
        (await open()).db.run((tx) => tx.put(key, { email: 'x' })),
      ),
    );
    const codes = results.map((each) => (each.status === 'rejected' ? each.reason.code : 'ok'));
    expect(codes.sort()).toEqual(['TXN_DUPLICATE', 'TXN_DUPLICATE', 'ok']);
    await db.run(async (tx) => {
      const [owner] = await tx.query('email', { eq: 'x' });
      await Promise.all([tx.delete(owner!.key), tx.put('bo', { email: 'x' })]);
    });
    const twice = db.run((tx) => Promise.all(['c', 'd'].map((key) => tx.put(key, { email: 'y' }))));
    await expect(twice).rejects.toMatchObject({ code: 'TXN_DUPLICATE' });
    await expect(jsonKv(kv).put('eve', { email: 'x' })).rejects.toMatchObject({
      code: 'KV_UNSUPPORTED',
    });
    expect(await kv.index('email').verify()).toMatchObject({
      ok: true,
      records: expect.any(Number),
      entries: 1,
      duplicates: 0,
    });
  });

  it('rejects a transaction with many duplicates in its first attempt', async () => {
    const { kv, db } = await (await cluster()).open();
    await kv.index('email').build();
    const add = (prefix: string) =>
      db.run((tx) => Promise.all([...'123456'].map((email) => tx.put(prefix + email, { email }))), {
        maxAttempts: 1,
      });
    await add('a');
    await expect(add('z')).rejects.toMatchObject({ code: 'TXN_DUPLICATE' });
  });

  it('takes no key from a coordinator that cannot check it', async () => {
    const { kv, db } = await (await cluster()).open();
    await kv.index('email').build();
    await db.run((tx) => tx.put('ada', { email: 'x' }));
    // As a client of `serveKv` sees the store.
    const { transactionHooks: _, ...remote } = kv;
    await using blind = await openTransactions({ kv: remote, encoding: 'json' });
    await expect(blind.run((tx) => tx.put('zoe', { email: 'x' }))).rejects.toMatchObject({
      code: 'TXN_UNSUPPORTED',
      message: expect.stringContaining('transactionHooks'),
    });
    await blind.run((tx) =>
      Promise.all([tx.put('ada', { email: 'x', age: 1 }), tx.put('zoe', {})]),
    );
    expect(await kv.index('email').verify()).toMatchObject({ ok: true, entries: 1 });
  });

  it('lets an older intent, whose new value it rejects, be rolled back', async () => {
    const { open, dieDuring } = await cluster();
    const { kv, db } = await open();
    await db.run((tx) => tx.put('ada', { email: 'x' }));
    await dieDuring({ ada: null, zoe: {} }, beforeCommit);
    await expect(kv.index('email').build()).rejects.toMatchObject({ code: 'KV_INVALID_VALUE' });
    expect(await db.run((tx) => tx.get('ada'))).toEqual({ email: 'x' });
    await kv.index('email').build();
    expect(await kv.index('email').verify()).toMatchObject({ ok: true, entries: 1 });
  });

  it('is not built over duplicates', async () => {
    const { kv, db } = await (await cluster()).open();
    await db.run((tx) => Promise.all(['ada', 'zoe'].map((key) => tx.put(key, { email: 'x' }))));
    await expect(kv.index('email').build()).rejects.toMatchObject({
      code: 'SHARD_INDEX_DUPLICATE',
    });
    await db.run((tx) => tx.put('zoe', { email: 'y' }));
    await kv.index('email').build();
    expect(await kv.index('email').state()).toBe('ready');
  });
});
