import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { runWork, type WorkRun } from './scenario.ts';

simulation(
  'jobs equal committed transactions, and snapshots and backups are one instant, while members fail',
  { seeds: 20, minSeeds: 3, maxFailures: 3, evidence: checkCoverage },
  (seed) => runWork(seed),
);

function checkCoverage(runs: readonly WorkRun[]): void {
  for (const field of [
    'orders',
    'redeliveries',
    'snapshots',
    'backups',
    'approvals',
    'steps',
    'crashes',
  ] as const) {
    expect(
      runs.reduce((sum, run) => sum + run[field], 0),
      field,
    ).toBeGreaterThan(0);
  }
}
