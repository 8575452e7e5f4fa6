import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type JobsRun, runJobs } from './jobs.ts';

simulation(
  'no job starves, exceeds its limit or gets a foreign report, under overload and faults',
  { seeds: 30, minSeeds: 3, evidence },
  runJobs,
);

function evidence(runs: readonly JobsRun[]): void {
  for (const field of ['overtakes', 'resumed', 'watched', 'faults', 'reused'] as const) {
    const sum = runs.reduce((total, run) => total + run[field], 0);
    expect(sum, field).toBeGreaterThan(runs.length);
  }
}
