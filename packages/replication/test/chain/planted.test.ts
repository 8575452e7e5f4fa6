import { describe, expect, it } from 'vitest';
import { findBug } from '../mutants.ts';
import { CHAIN } from './plants.ts';

const OPTIONS = { firstSeed: 1, seeds: 100, signal: new AbortController().signal, progress() {} };

describe('the tests of the chain notice when', () => {
  for (const name of Object.keys(CHAIN.plants)) {
    it(name, async () => {
      expect((await findBug(CHAIN, name, OPTIONS)).caught).toBe(true);
    });
  }
});
