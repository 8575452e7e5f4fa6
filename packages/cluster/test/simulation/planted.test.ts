import { describe, expect, it } from 'vitest';
import { huntBug, PLANTS } from '../planted.ts';

const OPTIONS = {
  // Some bugs show in one run of fifty; from this seed on, each shows soon.
  firstSeed: 90,
  seeds: 60,
  signal: new AbortController().signal,
  progress: (): void => {},
};

/** Bugs that no seed in the common range exposes. */
const FIRST_SEEDS: Record<string, number> = { 'close keeps its locks until the lease expires': 50 };

describe('the simulation notices when', () => {
  for (const [name, plant] of Object.entries(PLANTS)) {
    it(name, async () => {
      const firstSeed = FIRST_SEEDS[name] ?? OPTIONS.firstSeed;
      expect((await huntBug(name, plant, { ...OPTIONS, firstSeed })).caught).toBe(true);
    }, 240_000);
  }
});
