import { describe, expect, it } from 'vitest';
import { findBug } from '../mutants.ts';
import { SHARDED } from './plants.ts';

const OPTIONS = { firstSeed: 1, seeds: 300, signal: new AbortController().signal, progress() {} };

/** Seeds at which to start the search for bugs that few runs expose. */
const FIRST_SEEDS: Record<string, number> = {
  'a read has no fence': 63,
  'a range has no fence': 15,
  'the target serves before the commit': 11,
};

describe('the tests of the sharded store notice when', () => {
  for (const name of Object.keys(SHARDED.plants)) {
    it(name, async () => {
      const firstSeed = FIRST_SEEDS[name] ?? OPTIONS.firstSeed;
      expect((await findBug(SHARDED, name, { ...OPTIONS, firstSeed })).caught).toBe(true);
    });
  }
});
