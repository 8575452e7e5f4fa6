import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type GrantsRun, runGrants } from './grants-scenario.ts';

simulation(
  'a change of grants takes effect on running work, and every call ends with its true cause',
  { seeds: 20, maxFailures: 3, evidence: checkCoverage },
  (seed) => runGrants(seed),
);

function checkCoverage(runs: readonly GrantsRun[]): void {
  for (const field of ['denials', 'takeovers', 'fullDisks', 'revocations'] as const) {
    expect(
      runs.reduce((sum, run) => sum + run[field], 0),
      field,
    ).toBeGreaterThan(0);
  }
}
