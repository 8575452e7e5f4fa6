import { describe, expect, it } from 'vitest';
import { findBug, PLANTS } from '../planted.ts';

const OPTIONS = { firstSeed: 1, seeds: 100, signal: new AbortController().signal, progress() {} };

describe('the tests notice when', () => {
  for (const [name, plant] of Object.entries(PLANTS)) {
    it(name, async () => {
      expect((await findBug(name, plant, OPTIONS)).caught).toBe(true);
    });
  }
});
