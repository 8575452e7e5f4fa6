import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { runWriteBehind, type WriteBehindRun } from './write-behind-scenario.ts';

simulation(
  'acknowledged changes reach the database in order, under all faults',
  { seeds: 20, evidence: metEnough },
  (seed, schedule) => runWriteBehind(seed, schedule),
);

/** Checks that the runs exercised enough faults to be meaningful. */
function metEnough(runs: readonly WriteBehindRun[]): void {
  const sum = (count: (run: WriteBehindRun) => number): number =>
    runs.reduce((total, run) => total + count(run), 0);
  expect(sum(({ acknowledged }) => acknowledged)).toBeGreaterThan(runs.length * 50);
  expect(sum(({ crashes }) => crashes)).toBeGreaterThan(runs.length * 3);
}
