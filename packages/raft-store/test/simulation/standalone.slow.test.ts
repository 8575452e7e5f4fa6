import { KvError } from '@ds/kv';
import { createRaftGroups } from '@ds/raft/kv';
import { type NodeEnvironment, World } from '@ds/sim';
import { openLsmStore } from '@ds/storage-lsm';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ShardWork } from '../../src/alter/shard-work.ts';
import { type OpenRaftStoreOptions, openRaftStore } from '../../src/index.ts';

const members = ['a', 'b', 'c'];
const indexes = { byEmail: { fields: 'email', unique: true } };

function opener(changed: Partial<OpenRaftStoreOptions<'json'>> = {}, alerts: string[] = []) {
  return async ({ transport, fileSystem, clock, random }: NodeEnvironment) => {
    const groups = createRaftGroups({
      clusterId: 'test',
      transport,
      fileSystem,
      clock,
      random,
      directory: 'data',
      segmentBytes: 16_384,
      onProblem: (problem) => alerts.push(problem),
      openStore: (location) => openLsmStore({ ...location, logPreallocateBytes: 4_096 }),
    });
    const options = { name: 's', members, transport, groups, clock, random, shards: 2, indexes };
    return openRaftStore({ ...options, encoding: 'json', bootstrap: true, ...changed }).then(
      (store) => ({ store, error: undefined }),
      (error) => ({ store: undefined as never, error }),
    );
  };
}

function helpersOf(world: World) {
  const opened = async (id: string) => {
    const node = world.node<Awaited<ReturnType<ReturnType<typeof opener>>>>(id);
    await world.runUntil(() => node.state === 'running', { withinMs: 60_000 });
    return node.handle;
  };
  const run = async <T>(work: Promise<T>): Promise<T> => {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => (isSettled = true));
    await world.runUntil(() => isSettled, { withinMs: 60_000 });
    return work;
  };
  return { opened, run };
}

it('a store without a cluster survives the loss of each member, and refuses another definition', async () => {
  const world = new World({ seed: 1 });
  for (const id of members) world.addNode(id, opener());
  const { opened, run } = helpersOf(world);
  for (const id of members) await opened(id);

  for (const [at, id] of members.entries()) {
    world.crash(id);
    const { store } = await opened(members[(at + 1) % 3]!);
    await run(
      store.transaction(async (tx) => {
        await tx.put('count', ((await tx.get('count')) ?? 0) + 1);
        await tx.put(`user/${id}`, { email: id });
      }),
    );
    world.restart(id);
    await opened(id);
  }
  const { store } = await opened('a');
  expect((await run(store.get('count')))?.value).toBe(3);
  expect((await run(store.query('byEmail'))).entries.map(({ key }) => key)).toEqual([
    'user/a',
    'user/b',
    'user/c',
  ]);
  await expect(run(store.put('user/d', { email: 'a' }))).rejects.toMatchObject({
    code: 'KV_DUPLICATE',
  });

  await run(store.close());
  world.crash('a');
  world.restart('a', opener({ shards: 3 }));
  expect((await opened('a')).error).toMatchObject({ code: 'RAFT_STORE_CONFLICT' });
  for (const id of members) world.crash(id);
  await world.close();
});

describe.each(['local', 'global'] as const)('a %s index over an array', (scope) => {
  const indexes = { open: { fields: ['customer', 'items.shippedOn'], scope } };
  const order = { customer: 'ada', items: [{ shippedOn: 'monday' }, {}] };

  /** Writes an order through each member, before and after a restart of all. */
  async function openOrdersIn(world: World): Promise<string[]> {
    const { opened, run } = helpersOf(world);
    for (const life of [1, 2]) {
      for (const id of members) await run((await opened(id)).store.put(`${life}${id}`, order));
      for (const id of members) world.crash(id);
      for (const id of members) world.restart(id);
    }
    const { store } = await opened('a');
    const { entries } = await run(store.query('open', { eq: ['ada', null] }));
    return entries.map(({ key }) => key);
  }

  it('finds an element without a value by null', async () => {
    const world = new World({ seed: 1 });
    for (const id of members) world.addNode(id, opener({ indexes }));
    expect(await openOrdersIn(world)).toEqual(['1a', '1b', '1c', '2a', '2b', '2c']);
  });

  it('refuses a query for null in its first field', async () => {
    const world = new World({ seed: 1 });
    for (const id of members) world.addNode(id, opener({ indexes }));
    const { opened, run } = helpersOf(world);
    const { store } = await opened('a');
    await run(store.put('1', order));
    for (const query of [{ eq: [null, null] }, { prefix: [null] }, { lte: null }]) {
      await expect(run(store.query('open', query))).rejects.toThrow(
        /omits the records whose customer/,
      );
      const inTransaction = store.transaction((tx) => tx.query('open', query));
      await expect(run(inTransaction)).rejects.toThrow(RangeError);
    }
    expect((await run(store.query('open', { gt: null }))).entries).toHaveLength(2);
  });

  it.each([0, 1, 2, 4])(
    'gets the entries that it was created without, despite a crash, and never answers from a part: %i',
    async (seed) => {
      // Until the spy is removed, the store is created and stays as if it had no such entries.
      const { configure } = ShardWork.prototype;
      const spy = vi.spyOn(ShardWork.prototype, 'configure');
      onTestFinished(() => spy.mockRestore());
      spy.mockImplementation(async function (this: ShardWork, shard, config) {
        if (config.epoch > 1) throw new KvError('KV_UNAVAILABLE', 'not yet');
        const indexes = config.indexes.map(({ hasNullElements: _, ...index }) => index);
        return configure.call(this, shard, { ...config, indexes, release: 6 });
      });
      const world = new World({ seed });
      const alerts: string[] = [];
      const onProblem = (problem: string) => void alerts.push(problem);
      for (const id of members) world.addNode(id, opener({ indexes, onProblem }));
      const { opened, run } = helpersOf(world);
      const keys = ['1', '2', '3', '4', '5', '6'];
      for (const key of keys) await run((await opened('a')).store.put(key, order));
      const find = async (id: string) =>
        run((await opened(id)).store.query('open', { eq: ['ada', null] })).then(
          ({ entries }) => entries.map(({ key }) => key),
          ({ code }) => code,
        );
      expect(await find('a')).toBe('KV_UNAVAILABLE');

      const backfill = vi.spyOn(
        ShardWork.prototype,
        scope === 'local' ? 'backfillLocal' : 'backfillGlobal',
      );
      onTestFinished(() => backfill.mockRestore());
      spy.mockRestore();
      // The crash comes between the configurations of two shards, or during the backfill.
      const crashAfterMs = 5 * seed;
      const resumed = vi.spyOn(ShardWork.prototype, 'configure');
      onTestFinished(() => resumed.mockRestore());
      await world.runUntil(() => resumed.mock.calls.length > 0, { withinMs: 60_000 });
      await world.runFor(crashAfterMs);
      for (const id of members) world.crash(id);
      for (const id of members) world.restart(id);
      await run((await opened('b')).store.put('7', order));
      for (let round = 0; round < 20; round += 1) {
        expect([[...keys, '7'], 'KV_UNAVAILABLE']).toContainEqual(await find(members[round % 3]!));
        await world.runFor(100);
      }
      for (const id of members) expect(await find(id)).toEqual([...keys, '7']);

      backfill.mockClear();
      for (const id of members) world.crash(id);
      for (const id of members) world.restart(id);
      await world.runFor(10_000);
      expect(backfill).not.toHaveBeenCalled();
      expect(alerts).toEqual([]);
    },
  );
});

it('no alert advises to remove a member that has lost its disk, because the members are fixed', async () => {
  const world = new World({ seed: 1 });
  const alerts: string[] = [];
  for (const id of members) world.addNode(id, opener({}, alerts));
  await world.runFor(10_000);
  world.crash('c', { disk: 'lost' });
  world.restart('c');
  await world.runFor(10_000);
  expect(alerts).toContainEqual(expect.stringContaining('members are fixed'));
  expect(alerts.join('\n')).not.toMatch(/remove|forceNewCluster/i);
});

it('only bootstrap: true creates a store, also if it was left out at first', async () => {
  const world = new World({ seed: 1 });
  const alerts: string[] = [];
  const states = () => world.nodes.map(({ state }) => state === 'running');
  for (const id of members) world.addNode(id, opener({ bootstrap: undefined }, alerts));
  await world.runFor(15_000);
  expect(states()).toEqual([false, false, false]);
  expect(alerts).toContainEqual(expect.stringContaining('pass bootstrap: true'));

  for (const id of members) world.restart(id, opener({ bootstrap: true }, alerts));
  await world.runFor(10_000);
  expect(states()).toEqual([true, true, true]);
});

it('a signal ends the wait for the other members at once', async () => {
  const world = new World({ seed: 1 });
  const stopping = new AbortController();
  const node = world.addNode('a', opener({ signal: stopping.signal }));
  await world.runFor(1_000);
  stopping.abort(new Error('shutting down'));
  await world.runFor(1_000);
  expect(node.handle).toMatchObject({ error: stopping.signal.reason });
});
