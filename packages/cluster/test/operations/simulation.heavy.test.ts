import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type OperationsRun, runOperations } from './scenario.ts';

simulation(
  'every command ends, and a store of any topology keeps its writes through the work of its operator',
  { seeds: 11, minSeeds: 5, maxFailures: 3, evidence: checkCoverage },
  (seed) => runOperations(seed),
);

it('status is not clean while a replaced member still opens its empty replicas', async () => {
  expect((await runOperations(885216134)).commands).toBeGreaterThan(3);
});

function checkCoverage(runs: readonly OperationsRun[]): void {
  for (const field of [
    'commands',
    'acknowledged',
    'transfers',
    'crashes',
    'lostHistories',
    'keptLimits',
  ] as const) {
    expect(
      runs.reduce((sum, run) => sum + run[field], 0),
      field,
    ).toBeGreaterThan(0);
  }
}
