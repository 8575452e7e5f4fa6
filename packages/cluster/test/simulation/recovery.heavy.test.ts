import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type RecoveryRun, runRecovery } from './recovery-scenario.ts';

simulation(
  'forceNewCluster, also from a backup, retains every write up to keptVersion',
  { seeds: 20, minSeeds: 6, evidence: checkCoverage },
  (seed) => runRecovery(seed),
);

/** Checks that the runs covered the interesting cases. */
function checkCoverage(runs: readonly RecoveryRun[]): void {
  const sum = (count: (run: RecoveryRun) => number): number =>
    runs.reduce((total, run) => total + count(run), 0);
  expect(sum(({ kept }) => kept)).toBeGreaterThan(runs.length * 5);
  expect(sum(({ certain }) => certain)).toBeGreaterThan(sum(({ kept }) => kept) / 2);
  expect(sum(({ lost }) => lost)).toBeGreaterThan(runs.length / 2);
  expect(sum(({ copies }) => copies)).toBeGreaterThan(runs.length / 10);
}
