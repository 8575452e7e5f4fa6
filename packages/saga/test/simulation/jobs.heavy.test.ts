import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type JobsRun, runJobs } from './jobs.ts';

simulation(
  'no job starves, exceeds its limit or gets a foreign report, under overload and faults',
  { seeds: 30, minSeeds: 3, evidence },
  runJobs,
);

it.each([1024694833, 1024694859, 1024694893, 39849955, 514383400, 961808782])(
  "an id's earlier run in a line does not move its next run ahead (seed %i)",
  async (seed) => {
    expect((await runJobs(seed)).reused).toBeGreaterThan(0);
  },
);

it('a worker that was taken over still serves the offers of its former sagas in turn', async () => {
  expect((await runJobs(119497078)).faults).toBeGreaterThan(0);
});

function evidence(runs: readonly JobsRun[]): void {
  for (const field of ['overtakes', 'resumed', 'watched', 'faults', 'reused'] as const) {
    const sum = runs.reduce((total, run) => total + run[field], 0);
    expect(sum, field).toBeGreaterThan(runs.length);
  }
}
