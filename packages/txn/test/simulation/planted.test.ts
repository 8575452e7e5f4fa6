import { describe, expect, it } from 'vitest';
import { findBug } from '../mutants.ts';
import { MUTANTS } from './plants.ts';

const OPTIONS = { firstSeed: 1, seeds: 300, signal: new AbortController().signal, progress() {} };

describe('the tests of transactions notice when', () => {
  for (const mutants of MUTANTS) {
    for (const name of Object.keys(mutants.plants)) {
      it(name, async () => {
        expect((await findBug(mutants, name, OPTIONS)).caught).toBe(true);
      });
    }
  }
});
