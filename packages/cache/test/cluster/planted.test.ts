import { describe, expect, it } from 'vitest';
import { huntBug, plantedBugs } from '../planted.ts';

/** Where the search starts for the bugs that few seeds expose. */
const FIRST_SEEDS: Record<string, number> = {
  'a sharer keeps serving after its owner drops the lease': 3,
  'entries from an earlier ownership stay valid': 7,
};

describe('the simulation notices that', () => {
  it.each(plantedBugs.filter(({ isRare }) => !isRare))('$name', async (bug) => {
    const { signal } = new AbortController();
    const { caught } = await huntBug(bug, {
      firstSeed: FIRST_SEEDS[bug.name] ?? 1,
      seeds: 500,
      signal,
      progress: () => {},
    });
    expect(caught).toBe(true);
  });
});
