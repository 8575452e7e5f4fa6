import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { NEIGHBOURS } from './neighbour-programs.ts';
import { type NeighboursRun, runNeighbours } from './neighbours.ts';

simulation(
  'no neighbour changes the outcome of another saga, or holds it up',
  { seeds: 300, minSeeds: 30, evidence },
  (seed) => runNeighbours(seed),
);

function evidence(runs: readonly NeighboursRun[]): void {
  const wanted = [...Object.keys(NEIGHBOURS), 'slow transactions', 'appends over a limit'];
  expect(runs.flatMap(Object.keys)).toEqual(expect.arrayContaining(wanted));
}
