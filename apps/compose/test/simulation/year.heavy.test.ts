import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { huntInYear, plantedSteps } from '../planted.ts';
import { runYear, type Year } from './year/scenario.ts';

simulation(
  'a shop keeps its promises through a year of deploys',
  { seeds: 10, minSeeds: 1, evidence: metEverything },
  runYear,
);

it('an operator resolves a charge that a kill has left in doubt', {
  timeout: 600_000,
}, async () => {
  expect((await runYear(943299507)).expired).toBeGreaterThan(0);
});

function metEverything(runs: readonly Year['counts'][]): void {
  for (const name of Object.keys(runs[0]!))
    expect(Math.max(...runs.map((run) => run[name]!)), name).toBeGreaterThan(0);
}

it.each(Object.keys(plantedSteps))('the year notices %s', { timeout: 600_000 }, async (name) => {
  const { signal } = new AbortController();
  const bug = await huntInYear(name, { firstSeed: 1, seeds: 1, signal, progress: () => {} });
  expect(bug).toMatchObject({ caught: true });
});
