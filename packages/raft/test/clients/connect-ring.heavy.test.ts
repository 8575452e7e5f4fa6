import { MemoryFileSystem } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished, vi } from 'vitest';
import { RaftClient } from '../../src/clients/client.ts';
import { openRaftMember } from '../../src/index.ts';
import { connectRing, openRing, type Ring, type RingOptions } from '../../src/ring.ts';
import { FOUNDERS, groupWorld, simulatedWorld } from './group-world.ts';

async function ringWorld(bootstrap: RingOptions['bootstrap'] = true) {
  const simulated = simulatedWorld();
  const rings: Ring[] = [];
  for (const id of FOUNDERS) {
    const ring = await simulated.add(id, (ports, { fileSystem }) =>
      openRing({ ...ports, fileSystem, directory: 'ring', members: FOUNDERS, bootstrap }),
    );
    rings.push(ring);
  }
  const connect = (id: string) =>
    simulated.add(id, (ports) => connectRing({ ...ports, members: FOUNDERS }));
  return { ...simulated, rings, connect };
}

it("a client has the nodes' ring, follows its changes, and is no member", async () => {
  const { rings, connect, settle, until } = await ringWorld();
  const client = await connect('web');
  const [a] = rings as [Ring];
  expect(client.view.maxLagMs).toBe(a.view.maxLagMs);
  expect(client.status()).toEqual({
    epoch: 1,
    isConfirmed: true,
    nodes: FOUNDERS,
    down: [],
    leaving: [],
  });

  await settle(a.remove('c'));
  await until(() => client.view()?.epoch === 2, 500);
  expect(client.view()!.nodes.map(({ id }) => id)).toEqual(['a', 'b']);
  expect(a.status().raft.members).toEqual(['a', 'b']);

  client.close();
  expect(client.view()).toBeUndefined();
});

it('a client that is cut off has no ring after one second, and gets one again', async () => {
  const { world, connect, until } = await ringWorld();
  const client = await connect('web');
  world.partition([['web'], FOUNDERS]);
  await world.runFor(1_010);
  expect(client.view()).toBeUndefined();

  world.heal();
  await until(() => client.view() !== undefined, 5_000);
});

it.each(FOUNDERS)(
  'a client keeps its ring without a gap while its link to %s hangs',
  async (id) => {
    const { world, connect } = await ringWorld();
    const client = await connect('web');
    world.always('the client has a ring', () => (client.view() ? undefined : 'it has none'));
    world.link(id, 'web').configure({ loss: 1 });
    await world.runFor(4_000);
    expect(client.status().isConfirmed).toBe(true);
  },
);

it('a client of a ring that was founded again loses its view, and says why', async () => {
  const { world, connect, until, problems } = await ringWorld();
  const client = await connect('web');
  for (const id of FOUNDERS) world.crash(id, { disk: 'lost' });
  for (const id of FOUNDERS) world.restart(id);

  await until(() => problems.some((problem) => /^web: .*no ring.*another cluster/.test(problem)));
  expect(client.view()).toBeUndefined();
});

it('connectRing ends by its signal, and refuses a group that is no ring', async () => {
  const { world, add } = await groupWorld();
  const stop = new AbortController();
  world.after(500, () => stop.abort(new Error('too late')));
  const failure = (id: string, more: object) =>
    add(id, (ports) => connectRing({ ...ports, members: FOUNDERS, ...more }).catch(String));

  expect(await failure('one', { signal: stop.signal })).toContain('too late');
  expect(await failure('two', { name: 'raft' })).toContain('that group is no ring');
});

it('openRing refuses a node that nobody could dial, before it writes anything', async () => {
  const fileSystem = new MemoryFileSystem();
  const transport = new MemoryNetwork().join('web');
  const status = transport.status();
  Object.assign(transport, { setPeer() {}, status: () => ({ ...status, links: {} }) });
  const options = { transport, fileSystem, directory: 'ring', members: FOUNDERS };

  await expect(openRing(options)).rejects.toThrow(/'web' is no founder.*connectRing/);
  expect(fileSystem.list('.')).toEqual([]);
  await (await openRing({ ...options, address: 'ws://127.0.0.1:7104' })).close();
});

it.each([
  { ofRing: true, own: {}, isFounded: true },
  { ofRing: true, own: { bootstrap: undefined }, isFounded: true },
  { ofRing: true, own: { bootstrap: false }, isFounded: false },
  { ofRing: 'ring', own: {}, isFounded: false },
  { ofRing: 'ring', own: { bootstrap: true }, isFounded: true },
] as const)('a group takes what it lacks from its ring: %o', async ({ ofRing, own, isFounded }) => {
  const { world, rings, settle } = await ringWorld(ofRing);
  const open = (ring: Ring) =>
    openRaftMember({ ring, directory: 'group', initial: {}, execute() {}, ...own });
  const groups = await settle(Promise.all(rings.map(open)));
  await world.runFor(3_000);

  expect(rings[0]!.status().isConfirmed).toBe(true);
  expect(groups.some((group) => group.status().role === 'leader')).toBe(isFounded);
});

it('a client whose every read is slow keeps its ring, and asks no more often', async () => {
  const { world, connect } = await ringWorld();
  const client = await connect('web');
  for (const id of FOUNDERS)
    world.link(id, 'web').configure({ delay: { kind: 'constant', ms: 600 } });
  await world.runFor(3_000);

  const query = vi.spyOn(RaftClient.prototype, 'query');
  onTestFinished(() => query.mockRestore());
  let samplesWithRing = 0;
  for (let sample = 0; sample < 100; sample += 1) {
    await world.runFor(50);
    if (client.view() !== undefined) samplesWithRing += 1;
  }
  expect(samplesWithRing).toBe(100);
  expect(query.mock.calls.length).toBeLessThanOrEqual(17);
});

it('many clients share the reads of a node, and leave no traffic behind', async () => {
  const { world, connect } = await ringWorld();
  const messagesInASecond = async () => {
    const before = world.counts().sent;
    await world.runFor(3_000);
    return (world.counts().sent - before) / 3;
  };
  await world.runFor(2_000);
  const alone = await messagesInASecond();

  const ids = Array.from({ length: 60 }, (_, i) => `web-${i}`);
  for (const id of ids) await connect(id);
  // Each client exchanges two messages every 300 ms. A read index of its own would take four or more.
  const ofClients = (await messagesInASecond()) - alone;
  expect(ofClients / ids.length).toBeLessThan(14);

  for (const id of ids) world.crash(id);
  await world.runFor(12_000);
  expect(await messagesInASecond()).toBeLessThanOrEqual(1.05 * alone);
});
