/** Every member can receive the leader's entries, even with different transport limits. */
import { expect, it } from 'vitest';
import type { RaftNode } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import { Hosts } from './hosts.ts';

const ALL = ['a', 'b', 'c'];
const SMALL = 2 ** 16;
const LARGE = 2 ** 18;

const caughtUp = (nodes: readonly RaftNode[]) => () =>
  nodes.every((node) => node.status().appliedIndex === nodes[0]!.status().lastIndex);

it('a command too large for one member is rejected without blocking the cluster', async () => {
  const hosts = new Hosts();
  const nodes = [
    await hosts.open('a', ALL, { maxMessageBytes: LARGE }),
    await hosts.open('b', ALL, { maxMessageBytes: SMALL }),
    await hosts.open('c', ALL, { maxMessageBytes: SMALL }),
  ];
  await hosts.leader(...nodes);
  const [a] = nodes;
  await hosts.done(a!.readIndex());
  if (a!.status().role !== 'leader') {
    const leader = nodes.find((node) => node.status().role === 'leader')!;
    await hosts.done(leader.transferLeadership('a'));
    await hosts.leader(a!);
  }
  await expect(a!.propose(new Uint8Array(SMALL))).rejects.toThrow(RangeError);
  // Also a burst that would fill a message of the leader's own, larger limit.
  const many = Array.from({ length: 20 }, () => a!.propose(new Uint8Array(SMALL / 4)));
  await hosts.done(Promise.all(many));
  await hosts.until(caughtUp(nodes));
});

it("snapshot chunks fit the receiver's limit", async () => {
  const hosts = new Hosts();
  const open = (id: string, maxMessageBytes: number, log = new MemoryRaftLog()) =>
    hosts.open(id, ALL, {
      maxMessageBytes,
      log,
      snapshotEveryEntries: 5,
      compactionTailEntries: 0,
    });
  const [a, b, c] = [await open('a', LARGE), await open('b', LARGE), await open('c', SMALL)];
  await hosts.leader(a, b, c);
  await hosts.until(caughtUp([a, b, c]));
  hosts.network.cut('a', 'c');
  hosts.network.cut('b', 'c');
  const leader = await hosts.leader(a, b);
  for (let i = 0; i < 30; i += 1) {
    await hosts.done(leader.propose(new Uint8Array(5_000).fill(i)));
  }
  expect(leader.status().firstIndex).toBeGreaterThan(5);
  hosts.network.heal('a', 'c');
  hosts.network.heal('b', 'c');
  await hosts.until(caughtUp([leader, c]));
  expect(c.status().snapshotsInstalled).toBeGreaterThan(0);
});

it("a node with a limit below the cluster's cannot join, and reports why", async () => {
  const hosts = new Hosts();
  const nodes = await Promise.all(ALL.map((id) => hosts.open(id, ALL, { maxMessageBytes: LARGE })));
  const leader = await hosts.leader(...nodes);
  const small = await hosts.open('d', [], { maxMessageBytes: SMALL });
  await hosts.until(() => small.status().problem !== undefined);
  expect(small.status().problem).toContain('raise the maxMessageBytes of its transport');
  await hosts.until(() => leader.status().joinRequests!.includes('d'));
  const added = leader.changeMembers([{ type: 'voter', id: 'd' }]);
  await expect(hosts.done(added)).rejects.toMatchObject({ refusal: 'small-messages' });
  expect(leader.status().members).toEqual(ALL);
});

it('a member cannot restart with a lower limit; raising all limits allows larger commands', async () => {
  const hosts = new Hosts();
  const logs = ALL.map(() => new MemoryRaftLog());
  const open = (i: number, maxMessageBytes: number) =>
    hosts.open(ALL[i]!, ALL, { maxMessageBytes, log: logs[i]! });
  const nodes = await Promise.all(ALL.map((_, i) => open(i, SMALL)));
  await hosts.leader(...nodes);
  await hosts.until(caughtUp(nodes));
  for (const [i, node] of nodes.entries()) {
    await hosts.shut(node);
    await expect(open(i, SMALL / 2)).rejects.toThrow('raise the maxMessageBytes');
    nodes[i] = await open(i, LARGE);
    await hosts.leader(...nodes);
  }
  await hosts.until(() => {
    const { places } = nodes[0]!.status().configuration;
    return ALL.every((id) => places[id]?.maxMessageBytes === LARGE);
  });
  const leader = await hosts.leader(...nodes);
  await hosts.done(leader.propose(new Uint8Array(SMALL)));
});
