import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { subjects } from '../classic/subjects.ts';
import { documentKind } from '../document/document-kind.ts';
import {
  type ConvergenceRun,
  type DocumentKind,
  runConvergence,
  stateKind,
  textKind,
} from './scenario.ts';

const kinds = [
  textKind(),
  textKind({ prunes: true }),
  documentKind(),
  documentKind({ prunes: true }),
  ...subjects.map((subject) => stateKind(subject)),
];

for (const kind of kinds) {
  simulation(
    `${kind.name}: connected replicas converge to the join of all changes`,
    {
      seeds: /^(text|document)/.test(kind.name) ? 40 : 20,
      minSeeds: 12,
      evidence: (runs: readonly ConvergenceRun[]) => expectCoverage(kind, runs),
    },
    (seed) => runConvergence(kind, seed),
  );
}

/** Asserts that the runs had enough changes and faults to be meaningful. */
function expectCoverage(kind: DocumentKind, runs: readonly ConvergenceRun[]): void {
  const sum = (count: (run: ConvergenceRun) => number): number =>
    runs.reduce((total, run) => total + count(run), 0);
  expect(sum(({ changes }) => changes)).toBeGreaterThan(runs.length * 20);
  expect(sum(({ crashes }) => crashes)).toBeGreaterThan(0);
  if (kind.name.endsWith('that prunes')) {
    expect(sum(({ forgotten }) => forgotten)).toBeGreaterThan(runs.length);
  }
}

it('the same seed gives the same run', async () => {
  for (const seed of [3, 8]) {
    const kind = textKind();
    const first = await runConvergence(kind, seed);
    expect(await runConvergence(kind, seed)).toEqual(first);
  }
});
