/** An answer that ends a call must hold in one state of the store, whatever changes meanwhile. */
import { expect, it } from 'vitest';
import type { StoreOptions } from '../simulation/deployment.ts';
import { startStore } from './start-store.ts';

const indexes = { email: { fields: 'email', unique: true } } as const;
const UNINDEXABLE = 'x'.repeat(600);

const start = (definition: StoreOptions) => startStore({ shards: 3, ...definition });

it('concurrent batches that hand over the same unique key are no duplicates', async () => {
  await using test = await start({ indexes });
  const { store, run, elapse } = test;
  await run(async () => {
    for (let delayMs = 0; delayMs < 30; delayMs += 1) {
      const value = { email: `${delayMs}` };
      const [first, second] = [`first/${delayMs}`, `second/${delayMs}`];
      const handOver = (from: string, to: string) =>
        store.batch([
          { type: 'delete', key: from },
          { type: 'put', key: to, value },
        ]);
      await Promise.all([
        handOver(first, second),
        elapse(delayMs).then(() => handOver(second, first)),
      ]);
    }
    expect((await store.query('email')).entries).toHaveLength(30);
  });
});

it('a failed condition is reported before a duplicate, on whichever shard it is', async () => {
  await using test = await start({ indexes });
  const { store, run } = test;
  await run(async () => {
    for (const email of 'abcdefgh') {
      await store.put(`holder/${email}`, { email });
      await expect(store.put(email, { email }, { if: 'exists' })).rejects.toMatchObject({
        code: 'KV_CONFLICT',
      });
    }
  });
});

it.each(['local', 'global'] as const)(
  'a transaction runs again if stale reads gave a value that a %s index cannot hold',
  async (scope) => {
    await using test = await start({
      indexes: { email: { fields: 'email', scope } },
      splitAt: ['b', 'c'],
    });
    const { store, run } = test;
    await run(async () => {
      await store.put('a', UNINDEXABLE);
      await store.transaction(async (tx) => {
        const email = await tx.get('a');
        if (email === UNINDEXABLE) await store.put('a', 'short');
        await tx.put('b', { email });
      });
      expect((await store.get('b'))?.value).toEqual({ email: 'short' });
      await expect(
        store.transaction((tx) => tx.put('b', { email: UNINDEXABLE })),
      ).rejects.toMatchObject({ code: 'TXN_INVALID_VALUE' });
    });
  },
);

it('an index that another process has just dropped refuses no write', async () => {
  await using test = await start({ indexes });
  const { alter, store, run } = test;
  await run(async () => {
    await alter({ indexes: { email: null } });
    await Promise.all([
      store.put('a', { email: UNINDEXABLE }),
      store.batch(['b', 'c'].map((key) => ({ type: 'put', key, value: { email: 'same' } }))),
    ]);
    expect((await store.range()).entries).toHaveLength(3);
  });
});

it('a shard that was removed and added again reports no commit as aborted', async () => {
  await using test = await start({ splitAt: ['m'] });
  const { alter, store, run, elapse } = test;
  /** Resolves with the id of a transaction that timed out while it was committed. */
  async function commitUncertainly(keys: readonly string[]): Promise<string> {
    for (const key of keys) await store.put(key, 0);
    await elapse(1_000);
    const error = await store
      .transaction((tx) => Promise.all(keys.map((key) => tx.put(key, 1))), { timeoutMs: 2 })
      .catch((thrown) => thrown);
    await elapse(1_000);
    expect(await store.resolveTransaction(error.id)).toBe('committed');
    return error.id;
  }
  await run(async () => {
    const onBoth = await commitUncertainly(['a', 'y']);
    const onRemoved = await commitUncertainly(['z']);
    await alter({ shards: 1 });
    await alter({ splitAt: ['m'] });
    await expect(store.resolveTransaction(onRemoved)).rejects.toThrow('was removed');
    for (let round = 0; round < 5; round += 1) {
      expect(await store.resolveTransaction(onBoth)).toBe('committed');
    }
  });
});

it.each(['range', 'get'])(
  'a %s on a follower whose clock is ahead finds a key whose TTL is being renewed',
  async (read) => {
    await using test = await start({ shards: 1 });
    const { store, run } = test;
    const renew = () => store.put('session', 1, { ttlMs: 60_000 });
    await run(renew());
    const leader = await run(test.stores.leaderOf('s', 0));
    const ahead = leader === 'a' ? 'b' : 'a';
    const follower = await test.open(ahead);
    test.world.node(ahead).clock.step(120_000);
    await run(async () => {
      let reads = 0;
      const renewing = async (): Promise<void> => {
        for (let renewals = 0; reads < 10; renewals += 1) {
          expect(renewals).toBeLessThan(100);
          await renew();
        }
      };
      const reading = async (): Promise<void> => {
        for (; reads < 10; reads += 1) {
          if (read === 'get') expect(await follower.get('session')).toBeDefined();
          else expect((await follower.range()).entries).toHaveLength(1);
        }
      };
      await Promise.all([renewing(), reading()]);
    });
  },
);

it.each(['store', 'transaction'])(
  'the query of a %s uses an index that another process has just replaced',
  async (caller) => {
    await using test = await start({ indexes });
    const { alter, store, run } = test;
    await run(async () => {
      await store.put('a', { email: 'old', address: 'new' });
      await alter({ indexes: { email: { fields: 'address' } } });
      const entries = await (caller === 'store'
        ? store.query('email', { eq: 'new' }).then((page) => page.entries)
        : store.transaction((tx) => tx.query('email', { eq: 'new' })));
      expect(entries).toHaveLength(1);
    });
  },
);

it.each([
  ['expires if its shard was removed and added again', 5_000, 'RAFT_STORE_POSITION_EXPIRED'],
  ['continues if its shard was emptied and filled again', 600_000, 'unread'],
])('a paused feed %s', async (_, retentionMs, expected) => {
  const split = { splitAt: ['m'] };
  await using test = await start({
    ...split,
    changes: { retentionMs },
  });
  const { alter, store, run, elapse } = test;
  await run(async () => {
    const feed = store.changes({ from: 'now' })[Symbol.asyncIterator]();
    await feed.next();
    await store.put('read', 1);
    await feed.next();
    await store.put('unread', 1);
    await alter({ shards: 1 });
    await elapse(8_000);
    await alter(split);
    await store.put('z', 1);
    const next = await feed.next().then(
      ({ value }) => value.key,
      ({ code }) => code,
    );
    expect(next).toBe(expected);
    await feed.return?.();
  });
});

it('a feed that starts during an outage waits for its end', async () => {
  await using test = await start({ shards: 1, changes: true });
  const { store, run } = test;
  await run(async () => {
    await store.put('a', 1);
    test.world.partition([['a'], ['b'], ['c']]);
    test.world.after(25_000, () => test.world.heal());
    const feed = store.changes()[Symbol.asyncIterator]();
    expect((await feed.next()).value).toMatchObject({ type: 'put', key: 'a' });
    await feed.return?.();
  });
});
