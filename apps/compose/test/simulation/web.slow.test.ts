import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { huntInWebTier, plantedInWebTier } from '../planted.ts';
import { runWebTier, type WebCounts } from './web-scenario.ts';

simulation(
  'no cached value outlives its deletion, no watch goes back and no saga is lost in a web tier',
  { seeds: 40, minSeeds: 5, evidence: metEverything },
  (seed) => runWebTier(seed),
);

function metEverything(runs: readonly WebCounts[]): void {
  for (const name of Object.keys(runs[0]!) as (keyof WebCounts)[]) {
    const total = runs.reduce((sum, run) => sum + run[name], 0);
    expect(total, name).toBeGreaterThan(runs.length / 2);
  }
}

it.each(Object.keys(plantedInWebTier))('the simulation notices %s', async (name) => {
  const { signal } = new AbortController();
  const bug = await huntInWebTier(name, { firstSeed: 1, seeds: 60, signal, progress: () => {} });
  expect(bug).toMatchObject({ caught: true });
});
