import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  openKvStateMachine,
  openRaftNode,
  type RaftNode,
  type RaftNodeOptions,
} from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';

const INTERVAL_MS = 100;

/** Heartbeats are rare here, so that only the interval or a read can end a wait. */
async function start(options: Partial<RaftNodeOptions> = {}, voters = 3) {
  const members = [...'abcdefg'.slice(0, voters)];
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const opened = await Promise.all(
    members.map(async (self, i) => {
      const log = new MemoryRaftLog();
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
        log,
        random: () => (i + 1) / (voters + 1),
        onProblem: () => {},
        electionTimeoutMs: 4_000,
        heartbeatIntervalMs: 2_000,
        deferredAppendIntervalMs: INTERVAL_MS,
        ...options,
      });
      return { node, log };
    }),
  );
  onTestFinished(async () => {
    for (const { node } of opened) await run(node.close({ transfer: false }));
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
  const deferredLog = opened.find(({ node }) => node === deferred)!.log;
  return { deferredLog, clock, leader, followers, immediate, deferred, pass, run, write, lagOf };
}

it('a spare voter gets the first entry immediately, and the rest after the interval', async () => {
  const { immediate, deferred, pass, lagOf } = await start();
  expect([lagOf(immediate), lagOf(deferred)]).toEqual([0, 9]);
  await pass(INTERVAL_MS);
  await pass(1);
  expect(lagOf(deferred)).toBe(0);
});

it('a backlog of 32 KiB does not wait for the interval', async () => {
  const { leader, deferred, pass, run, lagOf } = await start();
  const lags = [];
  for (let i = 0; i < 6; i += 1) {
    await run(leader.propose(new Uint8Array(12 * 1024)));
    await pass(1);
    lags.push(lagOf(deferred));
  }
  expect(lags).toEqual([10, 11, 0, 1, 2, 0]);
});

it.each(['read', 'transfer'])('a %s does not wait for the interval', async (kind) => {
  const { clock, leader, deferred, run } = await start();
  const startMs = clock.monotonic();
  await run(kind === 'read' ? deferred.readIndex() : leader.transferLeadership(deferred.self));
  expect(clock.monotonic() - startMs).toBeLessThan(INTERVAL_MS / 4);
});

it.each([3, 4, 5, 7])(
  'writes wait for one interval in all when a follower of the quorum stops (%i voters)',
  async (voters) => {
    const { clock, followers, immediate, write, lagOf } = await start({}, voters);
    expect(followers.filter((node) => lagOf(node) === 0)).toHaveLength(voters >> 1);
    await immediate.close();
    const startMs = clock.monotonic();
    await write(20);
    expect(clock.monotonic() - startMs).toBeLessThan(1.5 * INTERVAL_MS);
  },
);

it('a read does not wait for the interval after waiting for flow control', async () => {
  const { clock, deferred, deferredLog, run, write } = await start({ maxInFlightMessages: 1 });
  // The next append stays in flight for 10 ms, so the window is full when the read arrives.
  const sync = deferredLog.sync.bind(deferredLog);
  vi.spyOn(deferredLog, 'sync').mockImplementationOnce(() => sleep(clock, 10).then(sync));
  await run(sleep(clock, INTERVAL_MS));
  await write(3);
  const startMs = clock.monotonic();
  await run(deferred.readIndex());
  expect(clock.monotonic() - startMs).toBeLessThan(INTERVAL_MS / 4);
});

it('a read on the leader sends the spare voter no entries', async () => {
  const { leader, deferred, run, lagOf } = await start();
  await run(leader.readIndex());
  expect(lagOf(deferred)).toBe(9);
});

it.each([0, 1])('reads wait for at most one heartbeat when follower %i stops', async (nth) => {
  const { clock, leader, followers, run } = await start({ heartbeatIntervalMs: 20 });
  for (let i = 0; i < 3; i += 1) await run(leader.readIndex());
  await followers[nth]!.close();
  const startMs = clock.monotonic();
  for (let i = 0; i < 10; i += 1) await run(leader.readIndex());
  expect(clock.monotonic() - startMs).toBeLessThan(30);
});

const EAGER_COMPACTION = { snapshotEveryEntries: 5, compactionTailEntries: 2 };

it.each([{}, { maxBatchBytes: 1, maxInFlightMessages: 1, maxCacheBytes: 1 }])(
  'withheld entries are not compacted, which would force a snapshot (%o)',
  async (limits) => {
    const { deferred, pass, run, write, lagOf } = await start({ ...EAGER_COMPACTION, ...limits });
    await write(20);
    await pass(INTERVAL_MS);
    await write(20);
    await run(deferred.readIndex());
    expect([lagOf(deferred), deferred.status().snapshotsInstalled]).toEqual([0, 0]);
  },
);

it('a deferred voter that stalls holds back compaction for only an election timeout', async () => {
  const { clock, leader, deferredLog, pass, write } = await start({
    ...EAGER_COMPACTION,
    maxInFlightMessages: 1,
  });
  const sync = deferredLog.sync.bind(deferredLog);
  vi.spyOn(deferredLog, 'sync').mockImplementationOnce(() => sleep(clock, 6_000).then(sync));
  for (let i = 0; i < 50; i += 1) {
    await pass(INTERVAL_MS);
    await write(1);
  }
  const { firstIndex, lastIndex } = leader.status();
  await pass(6_000);
  expect(lastIndex - firstIndex).toBeLessThan(10);
});
