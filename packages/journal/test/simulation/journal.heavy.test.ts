import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type JournalRun, runJournal } from './scenario.ts';

simulation(
  'under crashes and disk faults, no acknowledged record is lost, duplicated or skipped',
  { seeds: 60, minSeeds: 28, evidence: metEnough },
  (seed) => runJournal(seed),
);

/** Checks that the runs covered enough faults to be meaningful. */
function metEnough(runs: readonly JournalRun[]): void {
  const sum = (count: (run: JournalRun) => number): number =>
    runs.reduce((total, run) => total + count(run), 0);
  expect(sum(({ crashes }) => crashes)).toBeGreaterThan(runs.length);
  expect(sum(({ appends }) => appends)).toBeGreaterThan(runs.length * 20);
  expect(sum(({ uncertain }) => uncertain)).toBeGreaterThan(runs.length / 4);
  expect(sum(({ conflicts }) => conflicts)).toBeGreaterThan(runs.length / 2);
  expect(sum(({ deletions }) => deletions)).toBeGreaterThan(runs.length / 2);
}

it('the same seed gives the same run', async () => {
  for (const seed of [3, 8]) expect(await runJournal(seed)).toEqual(await runJournal(seed));
});
