import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type JournalRun, runJournal } from './journal-scenario.ts';

simulation(
  'no acknowledged record is lost, duplicated or skipped across leader changes',
  { seeds: 20, minSeeds: 8, evidence: checkCoverage },
  (seed) => runJournal(seed),
);

/** Checks that the runs covered the interesting cases. */
function checkCoverage(runs: readonly JournalRun[]): void {
  const sum = (count: (run: JournalRun) => number): number =>
    runs.reduce((total, run) => total + count(run), 0);
  expect(sum(({ appends }) => appends)).toBeGreaterThan(runs.length * 20);
  expect(sum(({ repeated }) => repeated)).toBeGreaterThan(runs.length / 10);
  expect(sum(({ conflicts }) => conflicts)).toBeGreaterThan(runs.length / 4);
  expect(sum(({ removed }) => removed)).toBeGreaterThan(runs.length);
  expect(sum(({ fenced }) => fenced)).toBeGreaterThan(runs.length);
  expect(sum(({ crashes }) => crashes)).toBeGreaterThan(runs.length / 2);
  expect(sum(({ partitions }) => partitions)).toBeGreaterThan(runs.length / 2);
}
