import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type ClusterRun, runCluster } from './scenario.ts';

simulation(
  'a job has one holder at a time, fails over, and fences former holders',
  { seeds: 20, evidence: checkCoverage },
  (seed) => runCluster(seed),
);

/** Checks that the runs covered the interesting cases. */
function checkCoverage(runs: readonly ClusterRun[]): void {
  const sum = (count: (run: ClusterRun) => number): number =>
    runs.reduce((total, run) => total + count(run), 0);
  expect(sum(({ holders }) => holders)).toBeGreaterThan(2 * runs.length);
  expect(sum(({ crashes, pauses }) => crashes + pauses)).toBeGreaterThan(runs.length);
  expect(sum(({ partitions }) => partitions)).toBeGreaterThan(runs.length / 2);
}
