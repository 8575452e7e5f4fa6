import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type BankRun, runBank } from './scenario.ts';

simulation(
  'under crashes and disk faults, no decision is stale and read models match the events',
  { seeds: 60, minSeeds: 10, evidence: metEnough },
  (seed) => runBank(seed),
);

/** Checks that the runs covered enough faults to be meaningful. */
function metEnough(runs: readonly BankRun[]): void {
  const sum = (count: (run: BankRun) => number): number =>
    runs.reduce((total, run) => total + count(run), 0);
  expect(sum(({ crashes }) => crashes)).toBeGreaterThan(runs.length);
  expect(sum(({ answers }) => answers)).toBeGreaterThan(runs.length * 20);
  expect(sum(({ refusals }) => refusals)).toBeGreaterThan(runs.length);
  expect(sum(({ uncertain }) => uncertain)).toBeGreaterThan(runs.length / 4);
  expect(sum(({ deletions }) => deletions)).toBeGreaterThan(runs.length / 4);
  expect(sum(({ rebuilt }) => rebuilt)).toBeGreaterThan(runs.length / 2);
}

it('the same seed gives the same run', async () => {
  for (const seed of [3, 8]) expect(await runBank(seed)).toEqual(await runBank(seed));
});

it('a load starts again if its aggregate is deleted meanwhile', async () => {
  expect((await runBank(207389494)).deletions).toBeGreaterThan(0);
});
