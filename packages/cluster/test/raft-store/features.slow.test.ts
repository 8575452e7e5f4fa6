/**
 * What a cluster adds to a Raft store: alterations, backups, files and error codes. It runs on a
 * simulated cluster without faults. The database's own tests are in `@ds/raft-store`.
 */
import { scan } from '@ds/kv';
import { seededRandom } from '@ds/sim';
import type { ValueOf } from '@ds/txn';
import { describe, expect, it } from 'vitest';
import { backupStores, restoreStores, verifyBackup } from '../../src/admin.ts';
import type { StoreDefinition, StoreHandle } from '../../src/index.ts';
import { collect } from '../backup/contents.ts';
import { replicaFiles, SimulatedCluster } from '../stores/simulated-cluster.ts';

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

describe('backups', () => {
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

it.each(['deleted', 'expired'])('%s keys free the space of the Raft log', async (how) => {
  await using cluster = new SimulatedCluster({ members: ['a'] });
  const a = await cluster.member('a');
  const store = await cluster.run(a.store('s', { topology: 'raft' }, JSON_VALUES));
  const fileSystem = cluster.world.node('a').disk.fileSystem();
  const usedBytes = (): number =>
    replicaFiles(cluster, 'a')
      .filter((path) => path.includes('/log/'))
      .reduce((sum, path) => {
        const file = fileSystem.open(path, { mode: 'read' });
        const bytes = file.size();
        file.close();
        return sum + bytes;
      }, 0);
  const random = seededRandom(1, 'values');
  const text = Array.from({ length: 4_000 }, () => random().toString(36).slice(2)).join('');
  const expiry = how === 'expired' && { ttlMs: 10_000 };
  const writes = numbered(80).map((key) => ({ type: 'put', key, value: text, ...expiry }) as const);
  for (const write of writes) await cluster.run(store.batch([write]));
  const fullBytes = usedBytes();
  if (how === 'deleted')
    await cluster.run(store.batch(writes.map(({ key }) => ({ type: 'delete', key }))));
  await cluster.world.runFor(25_000);
  expect(usedBytes()).toBeLessThan(fullBytes / 10);
});
