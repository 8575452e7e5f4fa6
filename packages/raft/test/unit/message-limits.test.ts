/** What a leader appends every member takes, whatever its transport allows. */
import { expect, it } from 'vitest';
import type { RaftNode } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import { Machines } from './machines.ts';

const ALL = ['a', 'b', 'c'];
const SMALL = 2 ** 16;
const LARGE = 2 ** 18;

const caughtUp = (nodes: readonly RaftNode[]) => () =>
  nodes.every((node) => node.status().appliedIndex === nodes[0]!.status().lastIndex);

it('a command that one member would not take is refused, and holds up nobody', async () => {
  const machines = new Machines();
  const nodes = [
    await machines.open('a', ALL, { maxMessageBytes: LARGE }),
    await machines.open('b', ALL, { maxMessageBytes: SMALL }),
    await machines.open('c', ALL, { maxMessageBytes: SMALL }),
  ];
  await machines.leader(...nodes);
  const [a] = nodes;
  await machines.done(a!.readIndex());
  if (a!.status().role !== 'leader') {
    const leader = nodes.find((node) => node.status().role === 'leader')!;
    await machines.done(leader.transferLeadership('a'));
    await machines.leader(a!);
  }
  await expect(a!.propose(new Uint8Array(SMALL))).rejects.toThrow(RangeError);
  // Many at once, too, that would share a message as large as the leader's own transport takes.
  const many = Array.from({ length: 20 }, () => a!.propose(new Uint8Array(SMALL / 4)));
  await machines.done(Promise.all(many));
  await machines.until(caughtUp(nodes));
});

it('a snapshot travels in pieces that its receiver takes', async () => {
  const machines = new Machines();
  const open = (id: string, maxMessageBytes: number, log = new MemoryRaftLog()) =>
    machines.open(id, ALL, {
      maxMessageBytes,
      log,
      snapshotEveryEntries: 5,
      compactionTailEntries: 0,
    });
  const [a, b, c] = [await open('a', LARGE), await open('b', LARGE), await open('c', SMALL)];
  await machines.leader(a, b, c);
  await machines.until(caughtUp([a, b, c]));
  machines.network.cut('a', 'c');
  machines.network.cut('b', 'c');
  const leader = await machines.leader(a, b);
  for (let i = 0; i < 30; i += 1) {
    await machines.done(leader.propose(new Uint8Array(5_000).fill(i)));
  }
  expect(leader.status().firstIndex).toBeGreaterThan(5);
  machines.network.heal('a', 'c');
  machines.network.heal('b', 'c');
  await machines.until(caughtUp([leader, c]));
  expect(c.status().snapshotsInstalled).toBeGreaterThan(0);
});

it('a node that takes less than the group may hold is not let in, and told why', async () => {
  const machines = new Machines();
  const nodes = await Promise.all(
    ALL.map((id) => machines.open(id, ALL, { maxMessageBytes: LARGE })),
  );
  const leader = await machines.leader(...nodes);
  const small = await machines.open('d', [], { maxMessageBytes: SMALL });
  await machines.until(() => small.status().problem !== undefined);
  expect(small.status().problem).toContain('raise the maxMessageBytes of its transport');
  await machines.until(() => leader.status().joinRequests!.includes('d'));
  const added = leader.changeMembers([{ type: 'voter', id: 'd' }]);
  await expect(machines.done(added)).rejects.toMatchObject({ refusal: 'small-messages' });
  expect(leader.status().members).toEqual(ALL);
});

it('a member cannot come back with less; when all take more, larger commands are taken', async () => {
  const machines = new Machines();
  const logs = ALL.map(() => new MemoryRaftLog());
  const open = (i: number, maxMessageBytes: number) =>
    machines.open(ALL[i]!, ALL, { maxMessageBytes, log: logs[i]! });
  const nodes = await Promise.all(ALL.map((_, i) => open(i, SMALL)));
  await machines.leader(...nodes);
  await machines.until(caughtUp(nodes));
  for (const [i, node] of nodes.entries()) {
    await machines.shut(node);
    await expect(open(i, SMALL / 2)).rejects.toThrow('raise the maxMessageBytes');
    nodes[i] = await open(i, LARGE);
    await machines.leader(...nodes);
  }
  await machines.until(() => {
    const { places } = nodes[0]!.status().configuration;
    return ALL.every((id) => places[id]?.maxMessageBytes === LARGE);
  });
  const leader = await machines.leader(...nodes);
  await machines.done(leader.propose(new Uint8Array(SMALL)));
});
