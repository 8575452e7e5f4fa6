import { describe, expect, it } from 'vitest';
import { huntBug, PLANTS } from '../planted.ts';

/** The same seeds for every bug. `DS_FIRST_SEED` shifts them. */
const OPTIONS = {
  firstSeed: Number(process.env.DS_FIRST_SEED ?? 0),
  seeds: 40,
  signal: new AbortController().signal,
  progress: (): void => {},
};

describe('the simulation notices when', () => {
  it.for(Object.keys(PLANTS))('%s', async (name) => {
    expect((await huntBug(name, OPTIONS)).caught).toBe(true);
  });
});
