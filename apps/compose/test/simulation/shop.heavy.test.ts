import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { hunt, plantedBugs } from '../planted.ts';
import { type Counts, runShop } from './scenario.ts';

simulation(
  'every package keeps its guarantee while they share a faulty network',
  { seeds: 30, minSeeds: 14, evidence: metEnough },
  (seed) => runShop(seed),
);

function metEnough(runs: readonly Counts[]): void {
  for (const name of Object.keys(runs[0]!) as (keyof Counts)[]) {
    expect(
      runs.reduce((sum, run) => sum + run[name], 0),
      name,
    ).toBeGreaterThan(runs.length / 10);
  }
}

it.each(Object.keys(plantedBugs))('the simulation notices %s', async (name) => {
  const { signal } = new AbortController();
  const bug = await hunt(name, { firstSeed: 1, seeds: 30, signal, progress: () => {} });
  expect(bug).toMatchObject({ caught: true });
});
