import { ManualClock } from '@ds/clock/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished } from 'vitest';
import { ClusterCache } from '../../src/cluster.ts';

/** Two connected nodes, of which `b` owns every key. Returns the cache and the problems of `a`. */
function start(nameOnOwner: string) {
  const clock = new ManualClock();
  const stall = { ms: 0 };
  const stalling = {
    now: () => clock.now() + stall.ms,
    monotonic: () => clock.monotonic() + stall.ms,
    setTimer: (delayMs: number, fire: () => void) => clock.setTimer(delayMs, fire),
  };
  const network = new MemoryNetwork({ clock });
  const view = { epoch: 1, nodes: ['a', 'b'], ownerOf: () => ({ node: 'b' }) };
  const problems: string[] = [];
  const open = (self: string, name: string, onProblem: (problem: string) => void) => {
    const transport = network.join(self);
    const cache = new ClusterCache({
      maxEntries: 9,
      name,
      transport,
      view,
      clock: stalling,
      onProblem,
    });
    onTestFinished(() => cache.close());
    return cache;
  };
  const cache = open('a', 'users', (problem) => problems.push(problem));
  const owner = open('b', nameOnOwner, () => {});
  const fetchFor = async (seconds: number, load = () => 'value') => {
    for (let second = 0; second < seconds; second += 1) {
      void cache.fetch(`${clock.monotonic()}`, load).catch(() => {});
      await clock.run(1_000);
    }
  };
  return { owner, problems, stall, fetchFor };
}

it('an owner that is connected but has never answered is reported once', async () => {
  const { problems, fetchFor } = start('invoices');
  await fetchFor(5);
  expect(problems).toEqual([]);
  await fetchFor(30);
  expect(problems).toEqual([expect.stringMatching(/'b' has never answered.*name 'users'/)]);
});

it('an owner that has once answered is not', async () => {
  const { owner, problems, fetchFor } = start('users');
  await fetchFor(5);
  await owner.close();
  await fetchFor(30);
  expect(problems).toEqual([]);
});

it('a stall beyond the lease is reported if it may have cost a load', async () => {
  const { problems, stall, fetchFor } = start('users');
  await fetchFor(5);
  await fetchFor(2, () => `rendered until ${(stall.ms += 4_000)}`);
  expect(problems).toEqual([expect.stringContaining('too busy to renew its leases')]);
});
