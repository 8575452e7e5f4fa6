import { describe, expect, it } from 'vitest';
import { findBug } from '../mutants.ts';
import { SHARDED } from './plants.ts';

const OPTIONS = { firstSeed: 1, seeds: 300, signal: new AbortController().signal, progress() {} };

describe('the tests of the sharded store notice when', () => {
  for (const name of Object.keys(SHARDED.plants)) {
    it(name, async () => {
      expect((await findBug(SHARDED, name, OPTIONS)).caught).toBe(true);
    });
  }
});
