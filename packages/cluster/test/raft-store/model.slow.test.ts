import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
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

it('a transaction reads no expired key after a stale scan of a restarted leader', async () => {
  expect((await runModel(18_001_617)).calls).toBeGreaterThan(0);
});
