import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type ModelRun, PAIRS, runModel } from './model-scenario.ts';

simulation(
  'a Raft store agrees with its model wherever two of its features meet',
  { seeds: 90, maxFailures: 3, evidence: checkPairs },
  (seed) => runModel(seed),
);

function checkPairs(runs: readonly ModelRun[]): void {
  const neverMet = PAIRS.filter((pair) => runs.every((run) => run[pair] === 0));
  expect(neverMet).toEqual([]);
}
