import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { runTenants, type TenantsRun } from './tenants.ts';

simulation(
  'no tenant waits for the flood of another, and a kill wastes no permit of a waiting saga',
  { seeds: 30, minSeeds: 3, evidence },
  (seed) => runTenants(seed),
);

function evidence(runs: readonly TenantsRun[]): void {
  for (const field of ['slots', 'one throttle', 'a key per user', 'crowds', 'kills'] as const) {
    expect(
      runs.some((run) => run[field] > 0),
      field,
    ).toBe(true);
  }
}
