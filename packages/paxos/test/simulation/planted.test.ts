import { expect, it } from 'vitest';
import { hunt, plantedBugs } from '../planted.ts';

const options = { firstSeed: 1, seeds: 1000, signal: new AbortController().signal, progress() {} };

it.each(Object.keys(plantedBugs))('the simulation detects that %s', async (name) => {
  expect((await hunt(name, options)).caught).toBe(true);
});
