import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished } from 'vitest';
import { openKvStateMachine, openRaftNode } from '../../src/index.ts';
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
        self,
        members,
        bootstrap: true,
        clusterId: 'test',
        transport: network.join(self),
        clock,
        machine,
        log: new MemoryRaftLog(),
        random: () => (i + 1) / 4,
        onProblem: () => {},
        electionTimeoutMs: 4_000,
        heartbeatIntervalMs: 2_000,
        followerApplyIntervalMs: INTERVAL_MS,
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
  const [leader, follower] = [withRole('leader')!, withRole('follower')!];
  await run(follower.node.readIndex());
  await pass(2 * INTERVAL_MS);
  let applies = 0;
  follower.machine.onApplied(() => (applies += 1));
  for (let i = 0; i < 10; i += 1) await run(leader.node.propose(Uint8Array.of(i)));
  return { clock, leader, follower, pass, run, applies: () => applies };
}

it('a follower applies the first commit immediately, and the rest together after the interval', async () => {
  const { follower, pass, applies } = await start();
  expect(applies()).toBe(1);
  await pass(INTERVAL_MS);
  await pass(0);
  expect(applies()).toBe(2);
  expect(follower.machine.appliedIndex).toBe(follower.node.status().commitIndex);
});

it('a read on a follower does not wait for the interval', async () => {
  const { clock, leader, follower, run } = await start();
  const startMs = clock.monotonic();
  await run(follower.node.readIndex());
  expect(follower.machine.appliedIndex).toBe(leader.machine.appliedIndex);
  expect(clock.monotonic() - startMs).toBeLessThan(INTERVAL_MS / 4);
});
