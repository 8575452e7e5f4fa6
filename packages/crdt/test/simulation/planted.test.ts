import { describe, expect, it } from 'vitest';
import { findPlantedBug, plantedBugs } from '../planted.ts';

describe('the simulation catches the planted bug:', () => {
  it.each(plantedBugs)('$name', async (bug) => {
    const { caught } = await findPlantedBug(bug, {
      firstSeed: 1,
      seeds: 60,
      signal: new AbortController().signal,
      progress: () => {},
    });
    expect(caught).toBe(true);
  });
});
