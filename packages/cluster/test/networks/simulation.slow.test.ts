import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type AvailabilityRun, runAvailability } from './scenario.ts';

simulation(
  'every caller that reaches a majority is served during a lasting fault',
  { seeds: 18, maxFailures: 3, evidence: checkCoverage },
  (seed) => runAvailability(seed),
);

function checkCoverage(runs: readonly AvailabilityRun[]): void {
  for (const field of ['checkedCallers', 'cutOffCallers', 'relayedLinks'] as const) {
    expect(
      runs.some((run) => run[field] > 0),
      field,
    ).toBe(true);
  }
}
