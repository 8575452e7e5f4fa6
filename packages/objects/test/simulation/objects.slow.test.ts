import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type RestoreRun, runRestores } from './restore-scenario.ts';
import { type ObjectsRun, runObjects } from './scenario.ts';

simulation(
  'a published object stays readable and exact, a deleted one never returns, and only garbage is collected',
  { seeds: 100, evidence: metEnough },
  (seed) => runObjects(seed),
);

simulation(
  'an object of a restored name node stays readable, wherever repairs have moved its chunks',
  {
    seeds: 60,
    minSeeds: 10,
    evidence(runs: readonly RestoreRun[]) {
      const adopting = runs.filter(({ adoptedCopies }) => adoptedCopies > 0);
      expect(adopting.length).toBeGreaterThan(runs.length / 3);
    },
  },
  (seed) => runRestores(seed),
);

/** Checks that the runs covered enough faults to be meaningful. */
function metEnough(runs: readonly ObjectsRun[]): void {
  const mean = (name: Exclude<keyof ObjectsRun, 'hash'>): number =>
    runs.reduce((total, run) => total + run[name], 0) / runs.length;
  for (const name of ['puts', 'reads', 'crashes'] as const)
    expect(mean(name), name).toBeGreaterThan(3);
  for (const name of ['deletes', 'uncertainWrites', 'corruptions', 'operatorFaults'] as const) {
    expect(mean(name), name).toBeGreaterThan(1);
  }
  for (const name of ['conflicts', 'refusedDisks'] as const)
    expect(mean(name), name).toBeGreaterThan(0.1);
}

it('every object is readable once the backlog of a throttled link has drained', async () => {
  // Two chunks of 70 kB queue at 18 bytes per ms, on the link to the only surviving copy.
  expect((await runObjects(3_002_832)).reads).toBeGreaterThan(0);
});

it('the same seed gives the same run', async () => {
  expect(await runObjects(3)).toEqual(await runObjects(3));
});
