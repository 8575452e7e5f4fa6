import { describe, expect, it } from 'vitest';
import { huntBug, plantedBugs } from '../planted.ts';

describe('the simulation notices that', () => {
  it.each(plantedBugs.filter(({ isRare }) => !isRare))('$name', async (bug) => {
    const { signal } = new AbortController();
    const { caught } = await huntBug(bug, {
      firstSeed: 1,
      seeds: 500,
      signal,
      progress: () => {},
    });
    expect(caught).toBe(true);
  });
});
