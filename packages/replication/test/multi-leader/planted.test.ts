import { describe, expect, it } from 'vitest';
import { findBug } from '../mutants.ts';
import { MULTI_LEADER } from './plants.ts';

const OPTIONS = { firstSeed: 1, seeds: 100, signal: new AbortController().signal, progress() {} };

/** Where the search starts for the bugs that few seeds expose. */
const FIRST_SEEDS: Record<string, number> = {
  'an archived writer that writes again stays out of the frontier': 59,
};

describe('the tests notice when', () => {
  for (const name of Object.keys(MULTI_LEADER.plants)) {
    it(name, async () => {
      const firstSeed = FIRST_SEEDS[name] ?? OPTIONS.firstSeed;
      expect((await findBug(MULTI_LEADER, name, { ...OPTIONS, firstSeed })).caught).toBe(true);
    });
  }
});
