/** Indexes, TTLs, counters, the change feed and alterations, on a simulated cluster without faults. */
import { scan } from '@ds/kv';
import type { ValueOf } from '@ds/txn';
import { describe, expect, it } from 'vitest';
import { backupStores, restoreStores, verifyBackup } from '../../src/admin.ts';
import type { StoreDefinition, StoreHandle } from '../../src/index.ts';
import { collect } from '../backup/contents.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

const JSON_VALUES = { encoding: 'json' } as const;
const EMAIL = { fields: 'email', unique: true } as const;

async function start(definition: Partial<StoreDefinition> = {}) {
  const cluster = new SimulatedCluster();
  const a = await cluster.member('a');
  const client = await cluster.connect('x');
  const store = await cluster.run(
    client.store('s', { topology: 'raft', shards: 3, ...definition }, JSON_VALUES),
  );
  const run = <T>(work: Promise<T> | (() => Promise<T>)) =>
    cluster.run(typeof work === 'function' ? work() : work);
  const elapse = (ms: number) => new Promise<void>((resolve) => cluster.world.after(ms, resolve));
  return {
    cluster,
    a,
    client,
    store,
    run,
    elapse,
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

async function keysOf(store: StoreHandle<ValueOf<'json'>>, bounds = {}): Promise<string[]> {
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
    const { a, store, run, elapse } = test;
    await run(async () => {
      const other = await a.store('s');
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
    for (let deletes = 0; deletes < 1_198; )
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
  async function commitTwice(store: StoreHandle<ValueOf<'json'>>): Promise<string> {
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

it.each(['raft', 'chain'] as const)(
  'concurrent increments of a %s store return distinct sums',
  async (topology) => {
    await using test = await start({ topology, shards: 1 });
    const { store, run } = test;
    const sums = await run(Promise.all(numbered(20).map(() => store.increment('n', 2))));
    expect(sums.sort((a, b) => a - b)).toEqual(numbered(20).map((_, i) => 2 * i + 2));
    await run(store.put('text', 'tea'));
    await expect(run(store.increment('text'))).rejects.toMatchObject({ code: 'KV_INVALID_VALUE' });
    await expect(run(store.increment('n', Number.MAX_SAFE_INTEGER))).rejects.toMatchObject({
      code: 'KV_INVALID_VALUE',
    });
    if (topology === 'chain')
      await expect(run(store.put('k', 1, { ttlMs: 1 }))).rejects.toThrow('has no TTLs');
  },
);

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
    const { store, run, elapse, cluster } = test;
    let isDone = false;
    let longestMs = 0;
    const write = async (key: string): Promise<void> => {
      while (!isDone) {
        const startMs = cluster.world.now;
        await store.put(key, 1);
        if (key === 'session/1') longestMs = Math.max(longestMs, cluster.world.now - startMs);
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

  it('a long queue for hot keys delays neither the pause of a backup nor an alteration', async () => {
    await using test = await start({ shards: 4 });
    const { cluster, a, run, elapse } = test;
    const { world } = cluster;
    // The planner's own transactions must be resolved while it reconfigures a shard.
    const local = await run(a.store('s', undefined, JSON_VALUES));
    const hot = numbered(6);
    await run(local.batch(hot.map((key) => ({ type: 'put', key, value: 0 }))));
    let isBusy = true;
    let commits = 0;
    const contend = async (): Promise<void> => {
      for (; isBusy; commits += 1) {
        await local.transaction(async (tx) => {
          const values = await Promise.all(hot.map((key) => tx.get(key)));
          await elapse(40);
          for (const [i, key] of hot.entries()) await tx.put(key, values[i] + 1);
        });
      }
    };
    const contenders = Promise.all(Array.from({ length: 30 }, contend));
    await world.runFor(300);

    const { stores } = await run(verifyBackup(backupStores(a)));
    expect(stores[0]!.pausedMs).toBeLessThan(200);
    const startMs = world.now;
    await run(a.stores.alter('s', { shards: 2 }));
    expect(world.now - startMs).toBeLessThan(2_000);
    isBusy = false;
    await run(contenders);
    for (const key of hot) expect((await run(local.get(key)))?.value).toBe(commits);
  });

  it('a global index is built while its records keep expiring', async () => {
    await using test = await start();
    const { a, store, run, elapse } = test;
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
      await a.stores.alter('s', { indexes: { tag: { fields: 'tag', scope: 'global' } } });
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
    const { a, store, run } = test;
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
      await a.stores.alter('s', { indexes: { email: EMAIL } }).finally(() => (isBuilt = true));
      await Promise.all(writers);
      const { entries } = await store.query('email');
      expect(entries.map(({ key }) => key).sort()).toEqual(await keysOf(store));
    });
  });

  it('a backup that waits for a shard holds back no write to the others', async () => {
    await using test = await start({ topology: 'single', shards: 2, splitAt: ['m'] });
    const { cluster, a, store, run } = test;
    const holders = (await run(a.stores.list()))[0]!.shards.map(({ members }) => members[0]!);
    const via = await cluster.member(holders[0]!);
    cluster.world.crash(holders[1]!);
    const failing = expect(collect(backupStores(via))).rejects.toThrow('shard 1');
    await cluster.world.runFor(1_000);
    const startMs = cluster.world.now;
    await run(store.put('first shard', 1));
    expect(cluster.world.now - startMs).toBeLessThan(200);
    await run(failing);
  });

  it('a transaction may be larger than a message', async () => {
    await using test = await start({ shards: 1 });
    const { store, run } = test;
    const value = 'x'.repeat(Math.floor(store.guarantees.maxBatchBytes / 3));
    await run(store.transaction((tx) => Promise.all(numbered(5).map((key) => tx.put(key, value)))));
    expect(await run(keysOf(store))).toEqual(numbered(5));
  });
});

describe('alterations', () => {
  it('keep versions, expiry times, watches and the original definition through growing and shrinking', async () => {
    await using test = await start({ shards: 1 });
    const { cluster, a, client, store, run } = test;
    await run(Promise.all(numbered(300).map((key, n) => store.put(key, { n }, { ttlMs: 1e6 }))));
    const before = await run(store.range());
    const watched = new Set<string>();
    const stop = new AbortController();
    const watching = (async () => {
      for await (const change of store.watch('', { signal: stop.signal })) {
        if (change.type === 'reset') watched.clear();
        if (change.type === 'put') watched.add(change.key);
      }
    })().catch((error) => expect(error).toBe(stop.signal.reason));
    const phases = new Set<string>();
    const onProgress = ({ phase }: { phase: string }) => void phases.add(phase);
    await run(a.stores.alter('s', { shards: 4, indexes: { n: { fields: 'n' } } }, { onProgress }));
    expect([...phases]).toEqual(['starting', 'indexing', 'copying', 'cleaning']);
    expect(await run(store.range())).toEqual(before);
    await run(Promise.all([...'abcdefgh'].map((key) => store.put(key, 1))));
    await cluster.until(() => watched.size === 308);
    await run(a.stores.alter('s', { splitAt: ['k0100'], replicas: 2 }));
    expect((await run(a.stores.list()))[0]).toMatchObject({
      shards: [{ members: { length: 2 } }, {}],
      state: 'ready',
    });
    expect((await run(store.query('n', { gte: 298 }))).entries).toMatchObject([
      { key: 'k0298' },
      { key: 'k0299' },
    ]);
    await run(a.stores.alter('s', { splitAt: null, shards: 3, indexes: { n: null } }));
    expect(await run(store.range({ prefix: 'k' }))).toEqual(before);
    await expect(run(store.query('n'))).rejects.toMatchObject({ code: 'KV_UNSUPPORTED' });
    expect((await run(client.store('s', { topology: 'raft' }))).definition.shards).toBe(3);
    await cluster.world.runFor(2_000);
    expect((await run(a.stores.status())).members.flatMap(({ setAside }) => setAside)).toEqual([]);
    stop.abort();
    await run(watching);
  });

  it('that cannot work are rejected, and leave the store as it was', async () => {
    await using test = await start();
    const { a, store, run } = test;
    await run(Promise.all(['p', 'q'].map((key) => store.put(key, { email: 'same' }))));
    const before = await run(a.stores.list());
    const alter = (changes: object) => run(a.stores.alter('s', changes));
    await expect(alter({})).rejects.toThrow('must set one of');
    await expect(alter({ topology: 'chain' })).rejects.toThrow("no option 'topology'");
    await expect(alter({ shards: 65 })).rejects.toThrow('from 1 to 64');
    await expect(alter({ replicas: 5 })).rejects.toThrow('add members first');
    await expect(alter({ indexes: { i: { ...EMAIL, scope: 'local' } } })).rejects.toThrow(
      'must be global',
    );
    await expect(alter({ shards: 4, indexes: { email: EMAIL } })).rejects.toThrow(
      /"[pq]" and "[pq]" both have "same"/,
    );
    expect(await run(a.stores.list())).toMatchObject([
      { definition: before[0]!.definition, shards: { length: 3 } },
    ]);
    await run(store.put('r', { email: 'same' }));
    await run(a.store('c', { topology: 'chain' }));
    await expect(run(a.stores.alter('c', { shards: 2 }))).rejects.toThrow(
      'only its replicas can change',
    );
    await expect(run(a.store('l', { topology: 'leaderless', changes: true }))).rejects.toThrow(
      'changes is for',
    );
  });

  it('can be cancelled while a member of a new shard is down', async () => {
    await using test = await start({ shards: 1 });
    const { cluster, a, store, run } = test;
    await run(store.put('k', 1));
    const altering = a.stores.alter(
      's',
      { shards: 2 },
      { onProgress: () => cluster.world.node('c').state === 'running' && cluster.world.crash('c') },
    );
    const outcome = altering.then(
      () => 'done',
      (error) => error.message,
    );
    await cluster.until(() => cluster.world.node('c').state !== 'running');
    await run(a.stores.cancelAlteration('s'));
    expect(await run(outcome)).toContain('was cancelled');
    expect(await run(a.stores.list())).toMatchObject([{ shards: { length: 1 } }]);
    expect(await run(keysOf(store))).toEqual(['k']);
  });
});

it('a feed resumes within its listing, and refuses a position that it cannot serve', async () => {
  await using test = await start({ changes: { retentionMs: 5_000 } });
  const { a, store, run, elapse } = test;
  await run(async () => {
    await Promise.all(numbered(4).map((key) => store.put(key, 1)));
    const take = async (count: number, after?: string) => {
      const changes = [];
      for await (const change of store.changes({ after }))
        if (changes.push(change) === count) break;
      return changes;
    };
    const first = await take(2);
    await store.delete('k0000');
    const rest = await take(4, first[1]!.position);
    expect(rest).toMatchObject([
      { key: 'k0002' },
      { key: 'k0003' },
      { type: 'current' },
      { type: 'delete', key: 'k0000' },
    ]);
    await elapse(7_000);
    await expect(take(1, rest[2]!.position)).rejects.toMatchObject({
      code: 'CLUSTER_POSITION_EXPIRED',
    });
    await store.put('late', 1);
    expect(await take(1, rest[3]!.position)).toMatchObject([{ key: 'late' }]);
    await expect(take(1, 'yesterday')).rejects.toThrow('must be the position');
    await a.stores.alter('s', { changes: false });
    await expect(take(1)).rejects.toThrow('keeps no changes');
  });
});

it('a backup has the indexes and the expiry times', async () => {
  await using test = await start({ indexes: { email: EMAIL } });
  const { a, store, run } = test;
  await run(async () => {
    await store.put('ada', { email: 'a' }, { ttlMs: 1e6 });
    await store.put('bob', { email: 'b' });
    const backup = await collect(backupStores(a, { stores: ['s'] }));
    const restore = (name: string, definition?: StoreDefinition) =>
      restoreStores(a, {
        read: () => backup,
        rename: { s: name },
        definitions: definition && { s: definition },
      });
    await expect(restore('chain', { topology: 'chain' })).rejects.toThrow('keys with a TTL');
    await restore('copy');
    const copy = await a.store('copy', undefined, JSON_VALUES);
    const { expiresAtMs } = (await store.get('ada'))!;
    expect((await copy.query('email')).entries).toMatchObject([
      { key: 'ada', expiresAtMs },
      { key: 'bob' },
    ]);
  });
});
