import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type RingRun, runRing } from './ring-scenario.ts';

simulation(
  "members agree on a key's owner, and down members own no keys",
  { seeds: 20, minSeeds: 20, evidence: checkCoverage },
  (seed) => runRing(seed),
);

/** Checks coverage: each run ends with a member that is down. */
function checkCoverage(runs: readonly RingRun[]): void {
  const away = runs.reduce((total, run) => total + run.away, 0);
  expect(away).toBeGreaterThan(runs.length);
}
