/** Mutation tests: the simulation is evidence only if it catches planted bugs. */
import { expect, it } from 'vitest';
import { runStore } from '../simulation/run-store.ts';
import { findPlanted } from './find.ts';
import { PLANTS } from './plants.ts';

it.each(PLANTS)('the simulation notices that $name', { timeout: 300_000 }, async (plant) => {
  const { caught, seeds } = await findPlanted(plant, { firstSeed: 1, seeds: 500 });
  expect(caught).toBe(true);
  // The same run passes without the bug, so the bug caused the failure.
  const { faults, shape } = plant;
  const { failure } = await runStore({ seed: seeds, faults, shape });
  expect(failure).toBeUndefined();
});
