import type { RingView } from '@ds/raft/ring';
import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type RingRun, RingViolation, runRing } from './ring-scenario.ts';

simulation(
  'a ring that changes under faults causes no stale read and no admission beyond the bound',
  {
    seeds: 300,
    evidence(runs: readonly RingRun[]) {
      const mean = (name: keyof RingRun) =>
        runs.reduce((sum, run) => sum + run[name], 0) / runs.length;
      expect(mean('rings')).toBeGreaterThan(2);
      expect(mean('ringsWithDown')).toBeGreaterThan(0.1);
      expect(mean('deletions')).toBeGreaterThan(5);
      expect(mean('allowed')).toBeGreaterThan(5);
    },
  },
  (seed) => runRing(seed),
);

function keepingUnconfirmedRings(view: RingView): RingView {
  let last = view();
  return Object.assign(() => (last = view() ?? last), { maxLagMs: view.maxLagMs });
}

it('a node that keeps a ring which it cannot confirm is caught by both checks', async () => {
  const uncaught = new Set(['cache', 'ratelimit']);
  for (let seed = 1; seed <= 300 && uncaught.size > 0; seed += 1) {
    await runRing(seed, keepingUnconfirmedRings).catch((error: unknown) => {
      if (!(error instanceof RingViolation)) throw error;
      for (const line of error.message.split('\n')) uncaught.delete(line.split(':')[0]!);
    });
  }
  expect([...uncaught]).toEqual([]);
});
