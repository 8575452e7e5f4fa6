import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type Counts, runCluster } from './scenario.ts';

simulation(
  'views converge after crashes, partitions and clock faults',
  { seeds: 15, minSeeds: 4, evidence: metEnough },
  (seed) => runCluster(seed),
);

function metEnough(runs: readonly Counts[]): void {
  for (const name of ['suspicions', 'deaths', 'restarts', 'deliveries'] as const) {
    expect(
      runs.reduce((sum, run) => sum + run[name], 0),
      name,
    ).toBeGreaterThan(2 * runs.length);
  }
}
