import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type ClusterRun, runCluster } from './scenario.ts';

simulation(
  'a job has one holder at a time, fails over, and fences former holders',
  { seeds: 20, minSeeds: 6, evidence: checkCoverage },
  (seed) => runCluster(seed),
);

it('the old queue key of a waiter that lost its lease does not stall the job', async () => {
  expect((await runCluster(5_000_447)).holders).toBeGreaterThan(1);
});

/** Checks that the runs covered the interesting cases. */
function checkCoverage(runs: readonly ClusterRun[]): void {
  const sum = (count: (run: ClusterRun) => number): number =>
    runs.reduce((total, run) => total + count(run), 0);
  expect(sum(({ holders }) => holders)).toBeGreaterThan(2 * runs.length);
  expect(sum(({ crashes, pauses }) => crashes + pauses)).toBeGreaterThan(runs.length);
  expect(sum(({ partitions }) => partitions)).toBeGreaterThan(runs.length / 2);
}
