import { describe, expect, it } from 'vitest';
import { huntBug, PLANTS } from '../planted.ts';

const OPTIONS = {
  firstSeed: 1,
  seeds: 60,
  signal: new AbortController().signal,
  progress: (): void => {},
};

describe('the oracle detects that', () => {
  for (const [name, plant] of Object.entries(PLANTS)) {
    it(name, async () => {
      const { caught, message } = await huntBug(name, plant, OPTIONS);
      // The failure must not come from the simulator's determinism guard.
      expect(message).not.toMatch(/its port in the environment/);
      expect(caught).toBe(true);
    });
  }
});
