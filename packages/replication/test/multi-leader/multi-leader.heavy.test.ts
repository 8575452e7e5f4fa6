import { simulation } from '@ds/sim/vitest';
import { describe, expect, it } from 'vitest';
import { type MultiLeaderRun, runMultiLeader } from './scenario.ts';
import { SCHEDULES } from './scripted-faults.ts';

const runs: MultiLeaderRun[] = [];

simulation<MultiLeaderRun>(
  'leaders converge in every layout, and never show an effect before its cause',
  { seeds: 45, shrinkRuns: 0, onRun: (_, run) => runs.push(run) },
  (seed) => runMultiLeader(seed),
);

it('the simulated runs reach every fault, snapshots, and anomalies without a bookmark', async () => {
  const sum = (name: string): number =>
    runs.reduce((all, run) => all + run[name as keyof MultiLeaderRun], 0);
  const missing = (): string[] => Object.keys(runs[0]!).filter((name) => sum(name) === 0);
  // Each seed enables only some faults, so a small selection of seeds may need a few more.
  for (let seed = 101; runs.length < 9 || (missing().length > 0 && runs.length < 30); seed += 1) {
    runs.push(await runMultiLeader(seed));
  }
  expect(missing()).toEqual([]);
  expect(sum('bookmarkReads')).toBeGreaterThan(5 * runs.length);
  expect(sum('writes')).toBeGreaterThan(15 * runs.length);
});

describe('scripted faults', () => {
  for (const [title, schedule] of Object.entries(SCHEDULES)) it(title, schedule);
});
