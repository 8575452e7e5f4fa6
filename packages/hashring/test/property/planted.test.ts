import { expect, it } from 'vitest';
import { hunt, plantedBugs } from '../planted.ts';

it.each(plantedBugs)('catches the planted bug: $name', (bug) => {
  const signal = new AbortController().signal;
  const { caught } = hunt(bug, { firstSeed: 1, seeds: 20, signal, progress: () => {} });
  expect(caught).toBe(true);
});
