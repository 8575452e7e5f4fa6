import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type AvailabilityRun, runAvailability, runFault } from './scenario.ts';

simulation(
  'every caller that reaches a majority is served during a lasting fault',
  { seeds: 20, minSeeds: 10, maxFailures: 3, evidence: checkCoverage },
  (seed) => runAvailability(seed),
);

it('a client keeps to the relay that works, when its other neighbour is cut off', async () => {
  expect((await runFault('randomLinks', 16_000_142)).checkedCallers).toBeGreaterThan(0);
});

function checkCoverage(runs: readonly AvailabilityRun[]): void {
  for (const field of ['checkedCallers', 'cutOffCallers', 'relayedLinks'] as const) {
    expect(
      runs.some((run) => run[field] > 0),
      field,
    ).toBe(true);
  }
}
