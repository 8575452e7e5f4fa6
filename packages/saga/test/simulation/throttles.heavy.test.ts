import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { runThrottles, type ThrottlesRun } from './throttles.ts';

simulation(
  'no period exceeds its throttle, and waiting costs no attempt, under faults',
  { seeds: 40, minSeeds: 4, evidence },
  runThrottles,
);

function evidence(runs: readonly ThrottlesRun[]): void {
  for (const field of ['full periods', 'faults', 'undone'] as const) {
    const sum = runs.reduce((total, run) => total + run[field], 0);
    expect(sum, field).toBeGreaterThan(runs.length);
  }
}
