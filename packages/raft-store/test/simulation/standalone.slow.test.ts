import { createRaftGroups } from '@ds/raft/kv';
import { type NodeEnvironment, World } from '@ds/sim';
import { openLsmStore } from '@ds/storage-lsm';
import { expect, it } from 'vitest';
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

it('a store without a cluster survives the loss of each member, and refuses another definition', async () => {
  const world = new World({ seed: 1 });
  for (const id of members) world.addNode(id, opener());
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
