import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { runStores, type StoresRun } from './scenario.ts';

simulation(
  'a store keeps its acknowledged writes while members fail, drain and leave',
  { seeds: 8, minSeeds: 8, maxFailures: 8, evidence: checkCoverage },
  (seed) => runStores(seed),
);

function checkCoverage(runs: readonly StoresRun[]): void {
  for (const field of ['acknowledged', 'transactions', 'crashes'] as const) {
    expect(runs.reduce((sum, run) => sum + run[field], 0)).toBeGreaterThan(runs.length);
  }
}
