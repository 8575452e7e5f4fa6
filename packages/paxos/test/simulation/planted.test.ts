import { expect, it } from 'vitest';
import { hunt, plantedBugs } from '../planted.ts';

const options = { firstSeed: 1, seeds: 1000, signal: new AbortController().signal, progress() {} };

/** Where the search starts for the bugs that few seeds expose. */
const FIRST_SEEDS: Record<string, number> = {
  'a learner takes its vote of any ballot for chosen': 65,
  'a leader reads without confirming its ballot': 40,
};

it.each(Object.keys(plantedBugs))('the simulation detects that %s', async (name) => {
  const firstSeed = FIRST_SEEDS[name] ?? options.firstSeed;
  expect((await hunt(name, { ...options, firstSeed })).caught).toBe(true);
});
