import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished } from 'vitest';
import { openKvStateMachine, openRaftNode, type RaftNode } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';

const members = ['a', 'b', 'c'];
const INTERVAL_MS = 100;

/** Heartbeats are rare here, so that only the interval or a read can end a wait. */
async function start() {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const opened = await Promise.all(
    members.map(async (self, i) => {
      const machine = await openKvStateMachine({
        store: new MemoryStore(),
        apply: (_, command) => command,
      });
      const node = await openRaftNode({
        ...{ self, members, clusterId: 'test', transport: network.join(self), clock, machine },
        ...{ log: new MemoryRaftLog(), random: () => (i + 1) / 4, onProblem: () => {} },
        ...{ electionTimeoutMs: 4_000, heartbeatIntervalMs: 2_000 },
        deferredAppendIntervalMs: INTERVAL_MS,
      });
      return { node, machine };
    }),
  );
  onTestFinished(async () => {
    for (const { node } of opened) await node.close({ transfer: false });
  });
  const pass = async (stepMs: number): Promise<void> => {
    clock.advance(stepMs);
    await new Promise(setImmediate);
  };
  const run = async (promise: Promise<unknown>): Promise<void> => {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    while (!isSettled) await pass(0.1);
    await promise;
  };
  const withRole = (role: string) => opened.find(({ node }) => node.status().role === role);
  while (withRole('leader') === undefined) await pass(50);
  const leader = withRole('leader')!.node;
  const followers = opened.map(({ node }) => node).filter((node) => node !== leader);
  await run(leader.readIndex());
  await pass(2 * INTERVAL_MS);
  const write = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i += 1) await run(leader.propose(Uint8Array.of(i)));
  };
  const lagOf = (node: RaftNode): number => leader.status().lastIndex - node.status().lastIndex;
  await write(10);
  const [immediate, deferred] = followers.sort((a, b) => lagOf(a) - lagOf(b)) as [
    RaftNode,
    RaftNode,
  ];
  return { clock, leader, immediate, deferred, pass, run, write, lagOf };
}

it('a spare voter gets the first entry immediately, and the rest after the interval', async () => {
  const { immediate, deferred, pass, lagOf } = await start();
  expect([lagOf(immediate), lagOf(deferred)]).toEqual([0, 9]);
  await pass(INTERVAL_MS);
  await pass(1);
  expect(lagOf(deferred)).toBe(0);
});

it.each(['read', 'transfer'])('a %s does not wait for the interval', async (kind) => {
  const { clock, leader, deferred, run } = await start();
  const startMs = clock.monotonic();
  await run(kind === 'read' ? deferred.readIndex() : leader.transferLeadership(deferred.self));
  expect(clock.monotonic() - startMs).toBeLessThan(INTERVAL_MS / 4);
});

it('writes wait for one interval in all when a follower of the quorum stops', async () => {
  const { clock, immediate, write } = await start();
  await immediate.close();
  const startMs = clock.monotonic();
  await write(20);
  expect(clock.monotonic() - startMs).toBeLessThan(1.5 * INTERVAL_MS);
});
