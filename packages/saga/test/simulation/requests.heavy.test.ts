import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type RequestsRun, runRequests } from './requests.ts';

simulation(
  'each acknowledged request is applied once to the right run, or is visibly refused',
  { seeds: 200, minSeeds: 20, evidence },
  (seed) => runRequests(seed),
);

function evidence(runs: readonly RequestsRun[]): void {
  for (const field of ['carts', 'refused', 'held', 'replaced', 'lostReplies'] as const) {
    expect(
      runs.reduce((sum, run) => sum + run[field], 0),
      field,
    ).toBeGreaterThan(runs.length);
  }
}
