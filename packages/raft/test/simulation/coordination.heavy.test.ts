import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type CoordinationRun, runCoordination } from './coordination-scenario.ts';

simulation(
  'concurrent reads, writes and compare-and-sets are linearizable under faults',
  { seeds: 30, minSeeds: 5, evidence: expectCoverage },
  (seed) => runCoordination(seed),
);

/** Asserts that the runs reached the situations under test. */
function expectCoverage(runs: readonly CoordinationRun[]): void {
  const sum = (count: (run: CoordinationRun) => number): number =>
    runs.reduce((total, run) => total + count(run), 0);
  expect(sum(({ operations }) => operations)).toBeGreaterThan(runs.length * 30);
  expect(sum(({ conditions }) => conditions)).toBeGreaterThan(runs.length * 5);
  expect(sum(({ unknownOutcomes }) => unknownOutcomes)).toBeGreaterThan(0);
  expect(sum(({ crashes }) => crashes)).toBeGreaterThan(runs.length);
}
