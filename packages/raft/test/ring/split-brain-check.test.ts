import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { type RingIdentity, SplitBrainCheck } from '../../src/ring/split-brain-check.ts';

const OWN = { group: 5, epoch: 5, nodeCount: 5 };

function connect() {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const addNode = (id: string, identity: RingIdentity | undefined) => {
    const transport = network.join(id);
    const node = { identity, outrankedBy: [] as string[] };
    const check = new SplitBrainCheck({
      transport,
      channel: 'id',
      identify: () => node.identity,
      onOutranked: (peer) => void node.outrankedBy.push(peer),
    });
    const announce = async (times = 1): Promise<void> => {
      for (let sent = 0; sent < times; sent += 1) check.announce();
      await clock.run(10);
    };
    return Object.assign(node, { transport, check, announce });
  };
  /** A peer that records what it is told. */
  const addListener = (id: string) => {
    const channel = network.join(id).channel('id', (plain) => plain);
    const heard: unknown[] = [];
    channel.onMessage((_, message) => void heard.push(message));
    const send = async (message: unknown): Promise<void> => {
      channel.send('a', message);
      await clock.run(10);
    };
    return { heard, send };
  };
  return { clock, network, addNode, addListener };
}

it.each([
  ['the lower epoch', { group: 9, epoch: 4, nodeCount: 9 }],
  ['fewer nodes', { group: 9, epoch: 5, nodeCount: 4 }],
  ['the lower group id', { group: 4, epoch: 5, nodeCount: 5 }],
])('of two rings, only that with %s stops, whichever announces itself', async (_, lesser) => {
  for (const first of [0, 1]) {
    const { clock, addNode } = connect();
    const nodes = [addNode('a', OWN), addNode('b', lesser)];
    await clock.run(10);
    await nodes[first]!.announce();
    expect(nodes.map(({ outrankedBy }) => outrankedBy)).toEqual([[], ['a']]);
  }
});

it.each([
  ['that lags behind its own ring', { ...OWN, epoch: 1 }],
  ['without a confirmed ring', undefined],
])('a node %s neither stops nor is a rival', async (_, identity) => {
  const { clock, addNode } = connect();
  const nodes = [addNode('a', OWN), addNode('b', identity)];
  await clock.run(10);
  for (const node of nodes) await node.announce();
  expect(nodes.map(({ outrankedBy }) => outrankedBy)).toEqual([[], []]);
});

it('a node announces its confirmed ring three times per connection', async () => {
  const { clock, network, addNode, addListener } = connect();
  const [a, b] = [addNode('a', undefined), addListener('b')];
  await clock.run(10);
  await a.announce(5);
  a.identity = OWN;
  await a.announce(5);
  expect(b.heard).toEqual([OWN, OWN, OWN]);
  network.cut('a', 'b');
  await clock.run(10);
  network.heal('a', 'b');
  await clock.run(10);
  await a.announce(5);
  expect(b.heard).toHaveLength(6);
});

it('a node that hears of a rival while it has no ring announces its own again later', async () => {
  const { clock, addNode, addListener } = connect();
  const [a, b] = [addNode('a', OWN), addListener('b')];
  await clock.run(10);
  await a.announce(3);
  a.identity = undefined;
  await b.send({ ...OWN, group: 9 });
  expect(b.heard).toHaveLength(3);
  a.identity = OWN;
  await a.announce();
  expect(b.heard).toHaveLength(4);
});

it.each([{ group: '9' }, { epoch: 9.5 }, { nodeCount: null }])(
  'a malformed identity stops no ring: %j',
  async (flaw) => {
    const { clock, addNode, addListener } = connect();
    const [a, b] = [addNode('a', OWN), addListener('b')];
    await clock.run(10);
    await b.send({ group: 9, epoch: 9, nodeCount: 9, ...flaw });
    expect([a.outrankedBy, a.transport.status().dropped.rejected]).toEqual([[], 1]);
  },
);

it('a closed check is silent', async () => {
  const { clock, addNode, addListener } = connect();
  const [a, b] = [addNode('a', OWN), addListener('b')];
  await clock.run(10);
  a.check.close();
  await a.announce();
  await b.send({ ...OWN, group: 9 });
  expect([a.outrankedBy, b.heard]).toEqual([[], []]);
});
