import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { findSharedLogBug, plantedSharedLogs } from './planted-shared-logs.ts';
import { runSharedLog } from './shared-log-scenario.ts';

simulation(
  'groups that share their syncs keep every synced entry through crashes and disk faults',
  {
    seeds: 100,
    minSeeds: 20,
    evidence(runs: readonly Awaited<ReturnType<typeof runSharedLog>>[]) {
      expect(runs.filter(({ sharedSyncs }) => sharedSyncs > 0).length).toBeGreaterThan(
        runs.length / 2,
      );
      expect(runs.some(({ faults }) => faults > 0)).toBe(true);
      expect(runs.some(({ brokenGroups }) => brokenGroups > 0)).toBe(true);
      expect(runs.some(({ refusals }) => refusals > 0)).toBe(true);
    },
  },
  (seed) => runSharedLog(seed),
);

it.each(plantedSharedLogs)('the scenario detects that $name', async (bug) => {
  const search = { firstSeed: 1, seeds: 100, signal: new AbortController().signal, progress() {} };
  expect(await findSharedLogBug(bug, search)).toMatchObject({ caught: true });
});
