import { describe, expect, it } from 'vitest';
import { huntBug, PLANTS } from '../planted.ts';

const OPTIONS = {
  // Some bugs show in one run of fifty; from this seed on, each shows soon.
  firstSeed: 90,
  seeds: 60,
  signal: new AbortController().signal,
  progress: (): void => {},
};

describe('the simulation notices when', () => {
  for (const [name, plant] of Object.entries(PLANTS)) {
    it(name, async () => {
      expect((await huntBug(name, plant, OPTIONS)).caught).toBe(true);
    }, 240_000);
  }
});
