import { describe, expect, it } from 'vitest';
import { findBug } from '../mutants.ts';
import { SINGLE_LEADER } from './plants.ts';

const OPTIONS = { firstSeed: 1, seeds: 100, signal: new AbortController().signal, progress() {} };

describe('the tests notice when', () => {
  for (const name of Object.keys(SINGLE_LEADER.plants)) {
    it(name, async () => {
      expect((await findBug(SINGLE_LEADER, name, OPTIONS)).caught).toBe(true);
    });
  }
});
