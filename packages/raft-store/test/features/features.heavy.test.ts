/** Indexes, TTLs, the change feed and contention, on a simulated store without faults. */
import { scan } from '@ds/kv';
import type { ValueOf } from '@ds/txn';
import { describe, expect, it } from 'vitest';
import type { RaftStoreHandle } from '../../src/index.ts';
import type { StoreOptions } from '../simulation/deployment.ts';
import { startStore } from './start-store.ts';

const EMAIL = { fields: 'email', unique: true } as const;

const start = (definition: StoreOptions = {}) => startStore({ shards: 3, ...definition });

async function keysOf(store: RaftStoreHandle<ValueOf<'json'>>, bounds = {}): Promise<string[]> {
  const keys: string[] = [];
  for await (const { key } of scan(store, bounds)) keys.push(key);
  return keys;
}

const numbered = (count: number): string[] =>
  Array.from({ length: count }, (_, i) => `k${`${i}`.padStart(4, '0')}`);

describe('indexes', () => {
  it.each(['local', 'global'] as const)(
    'a %s index pages through its matches in order',
    async (scope) => {
      await using test = await start({
        indexes: {
          by: { fields: ['user', 'at'], scope, prefix: 'k' },
          tags: { fields: 'tags.name', scope },
        },
      });
      const { store, run } = test;
      await run(async () => {
        await Promise.all(
          numbered(30).map((key, at) => store.put(key, { user: `u${at % 2}`, at })),
        );
        await store.put('other', {
          user: 'u0',
          at: 1,
          tags: [{ name: 'a' }, { name: 'b' }, { name: 'a' }],
        });
        await store.put('k-undated', { user: 'u0' });
        await store.delete('k0028');
        await store.put('k0026', { user: 'u1', at: 99 });
        const seen: unknown[] = [];
        for (let cursor: string | undefined, more = true; more; more = cursor !== undefined) {
          const page = await store.query('by', { prefix: ['u0'], reverse: true, limit: 5, cursor });
          seen.push(...page.entries.map(({ indexKey }) => indexKey[1]));
          cursor = page.cursor;
        }
        expect(seen).toEqual([24, 22, 20, 18, 16, 14, 12, 10, 8, 6, 4, 2, 0, null]);
        expect(
          (await store.query('tags')).entries.map(({ key, indexKey }) => [key, ...indexKey]),
        ).toEqual([
          ['other', 'a'],
          ['other', 'b'],
        ]);
        await expect(store.query('none')).rejects.toThrow("has no index 'none' (it has by, tags)");
        await expect(store.put('k', { user: 'x'.repeat(600) })).rejects.toMatchObject({
          code: 'KV_INVALID_VALUE',
        });
      });
    },
  );

  it('a unique index admits one of many claims, lets a transaction swap two, and frees an expired one', async () => {
    await using test = await start({ indexes: { email: EMAIL } });
    const { store, run, elapse } = test;
    await run(async () => {
      const claims = await Promise.allSettled(
        numbered(40).map((key) => store.put(key, { email: 'x' })),
      );
      const refused = claims.flatMap((each) =>
        each.status === 'rejected' ? each.reason.code : [],
      );
      expect(refused).toEqual(Array(39).fill('KV_DUPLICATE'));
      const [holder] = await keysOf(store);
      await store.put('b', { email: 'y' });
      await store.transaction(async (tx) => {
        await Promise.all([tx.put(holder!, { email: 'y' }), tx.put('b', { email: 'x' })]);
        expect(await tx.query('email', { eq: 'x' })).toMatchObject([{ key: 'b' }]);
      });
      expect((await store.query('email')).entries.map(({ key }) => key)).toEqual(['b', holder]);
      await expect(store.transaction((tx) => tx.put('c', { email: 'x' }))).rejects.toMatchObject({
        code: 'TXN_DUPLICATE',
        keys: ['b'],
      });
      await store.put('d', { email: 'z' }, { ttlMs: 50 });
      await elapse(60);
      await store.put('e', { email: 'z' });
      expect(await store.get('d')).toBeUndefined();
    });
  });

  it('an expired record is no duplicate, even if another process deletes it meanwhile', async () => {
    await using test = await start({ indexes: { email: EMAIL } });
    const { store, run, elapse } = test;
    await run(async () => {
      const other = await test.open('a');
      for (let delayMs = 0; delayMs < 40; delayMs += 1) {
        const record = { email: `${delayMs}` };
        await store.put(`old/${delayMs}`, record, { ttlMs: 50 });
        await elapse(60);
        const deletingRead = elapse(delayMs).then(() => other.get(`old/${delayMs}`));
        await Promise.all([store.put(`new/${delayMs}`, record), deletingRead]);
      }
      expect((await store.query('email')).entries).toHaveLength(40);
    });
  });

  it('a query in a transaction has no phantom', async () => {
    await using test = await start({ indexes: { room: { fields: 'room' } } });
    const { store, run } = test;
    const book = (key: string) =>
      store.transaction(async (tx) => {
        if ((await tx.query('room', { eq: 7 })).length < 2) await tx.put(key, { room: 7 });
      });
    await run(Promise.all(numbered(12).map(book)));
    expect(await run(keysOf(store))).toHaveLength(2);
  });
});

it('keys expire without being read, and a put replaces or removes the TTL', async () => {
  await using test = await start({ changes: true });
  const { store, run, elapse } = test;
  await run(async () => {
    const feed = store.changes({ from: 'now', prefix: 'k' })[Symbol.asyncIterator]();
    await feed.next();
    await Promise.all(numbered(1_200).map((key) => store.put(key, 1, { ttlMs: 2_000 })));
    await store.put('k0000', 2);
    await store.transaction((tx) => tx.put('k0001', 2, { ttlMs: 60_000 }));
    expect((await store.get('k0001'))!.expiresAtMs).toBeGreaterThan(
      (await store.get('k0002'))!.expiresAtMs!,
    );
    for (let deletes = 0; deletes < 1_198;)
      if ((await feed.next()).value.type === 'delete') deletes += 1;
    await feed.return!();
    expect(await keysOf(store)).toEqual(['k0000', 'k0001']);
    await store.put('lease', 1, { ttlMs: 20 });
    await elapse(25);
    await store.put('lease', 2, { if: 'absent' });
    await expect(store.put('k', 1, { ttlMs: 0 })).rejects.toThrow('ttlMs');
  });
});

describe('a feed that starts after a commit across shards', () => {
  const keys = numbered(12);

  /** The second batch defers its resolutions. Resolves with the position before both. */
  async function commitTwice(store: RaftStoreHandle<ValueOf<'json'>>): Promise<string> {
    const feed = store.changes({ from: 'now' })[Symbol.asyncIterator]();
    const { position } = (await feed.next()).value;
    await feed.return!();
    for (const value of [1, 2]) await store.batch(keys.map((key) => ({ type: 'put', key, value })));
    return position;
  }

  it('has its changes before it reports that it is current', async () => {
    await using test = await start({ changes: true });
    const { store, run } = test;
    const values = new Map<string, unknown>();
    await run(async () => {
      const after = await commitTwice(store);
      for await (const change of store.changes({ after, reportCurrent: true })) {
        if (change.type !== 'put') break;
        values.set(change.key, change.value);
      }
    });
    expect(values).toEqual(new Map(keys.map((key) => [key, 2])));
  });

  it("lacks its changes with from: 'now'", async () => {
    await using test = await start({ changes: true });
    const { store, run } = test;
    await run(async () => {
      await commitTwice(store);
      const feed = store.changes({ from: 'now' })[Symbol.asyncIterator]();
      await feed.next();
      await store.put(keys[0]!, 3);
      expect((await feed.next()).value).toMatchObject({ key: keys[0], value: 3 });
      await feed.return!();
    });
  });
});

describe('contention', () => {
  it('transactions on hot keys of several shards run at most three times each', async () => {
    await using test = await start();
    const { store, run } = test;
    let runs = 0;
    const add = () =>
      store.transaction(async (tx) => {
        runs += 1;
        for (const key of 'abcd') await tx.put(key, ((await tx.get(key)) ?? 0) + 1);
      });
    await run(Promise.all(numbered(60).map(add)));
    expect((await run(store.get('c')))?.value).toBe(60);
    expect(runs).toBeLessThanOrEqual(3 * 60);
  });

  it('constant writes do not starve a long reader, and it holds back no writer of other keys', async () => {
    await using test = await start();
    const { store, run, elapse, world } = test;
    let isDone = false;
    let longestMs = 0;
    const write = async (key: string): Promise<void> => {
      while (!isDone) {
        const startMs = world.now;
        await store.put(key, 1);
        if (key === 'session/1') longestMs = Math.max(longestMs, world.now - startMs);
        await elapse(50);
      }
    };
    const writers = Promise.all(['report/1', 'session/1'].map(write));
    const report = store.transaction(async (tx) => {
      await tx.range({ prefix: 'report/' });
      await elapse(2_000);
      return tx.attempt;
    });
    expect(await run(report)).toBeLessThanOrEqual(2);
    isDone = true;
    await run(writers);
    expect(longestMs).toBeGreaterThan(0);
    expect(longestMs).toBeLessThan(500);
  });

  it('a global index is built while its records keep expiring', async () => {
    await using test = await start();
    const { alter, store, run, elapse } = test;
    let isBuilt = false;
    let writes = 0;
    // Sessions, of which one expires during any step of the build. No claim holds back an expiry.
    const churn = async (): Promise<void> => {
      while (!isBuilt && writes < 1_200) {
        writes += 1;
        const key = `session/${(writes * 7_919) % 10_007}`;
        await store.put(key, { tag: writes % 11 }, { ttlMs: 100 });
      }
    };
    await run(async () => {
      await Promise.all(numbered(20).map((key) => store.put(key, { tag: 0 })));
      const writers = Array.from({ length: 4 }, churn);
      await elapse(150);
      await alter({ indexes: { tag: { fields: 'tag', scope: 'global' } } });
      isBuilt = true;
      await Promise.all(writers);
      await elapse(2_000);
      const { entries } = await store.query('tag');
      expect(entries.map(({ key }) => key).sort()).toEqual(numbered(20));
    });
    expect(writes).toBeLessThan(1_200);
  });

  it('a unique index is built while its keys pass from one record to another', async () => {
    await using test = await start();
    const { alter, store, run } = test;
    let isBuilt = false;
    const swap = async (pair: number): Promise<void> => {
      for (let turn = 0; !isBuilt; turn += 1) {
        await store.batch(
          [0, 1].map((side) => ({
            type: 'put',
            key: `k${side}/${pair}`,
            value: { email: `${pair}-${(turn + side) % 2}` },
          })),
        );
      }
    };
    await run(async () => {
      const writers = Array.from({ length: 6 }, (_, pair) => swap(pair));
      await alter({ indexes: { email: EMAIL } }).finally(() => (isBuilt = true));
      await Promise.all(writers);
      const { entries } = await store.query('email');
      expect(entries.map(({ key }) => key).sort()).toEqual(await keysOf(store));
    });
  });

  it('a transaction may be larger than a message', async () => {
    await using test = await start({ shards: 1 });
    const { store, run } = test;
    const value = 'x'.repeat(Math.floor(store.guarantees.maxBatchBytes / 3));
    await run(store.transaction((tx) => Promise.all(numbered(5).map((key) => tx.put(key, value)))));
    expect(await run(keysOf(store))).toEqual(numbered(5));
  });
});
