import { soak } from '@ds/sim';
import { describe, expect, it } from 'vitest';

describe('a soak', () => {
  const options = { firstSeed: 5, seeds: 4, signal: new AbortController().signal };

  it('runs every seed, collects the failures, and sums the coverage of the rest', async () => {
    const words: string[] = [];
    const progress = (text: string): number => words.push(text);
    const result = await soak({ ...options, progress }, async (seed) => {
      if (seed === 6) throw new Error('broken');
      return { hash: 'x', crashes: seed, maxConcurrency: seed % 7 };
    });
    expect(result).toEqual({
      seeds: 4,
      failed: [{ seed: 6, message: 'broken' }],
      coverage: { crashes: 5 + 7 + 8, maxConcurrency: 5 },
    });
    expect(words).toEqual(['0 of 4 seeds, 0 failed']);
  });

  it('names its last failed seed in its progress', async () => {
    const words: string[] = [];
    const progress = (text: string): number => words.push(text);
    await soak({ ...options, seeds: 11, progress }, async (seed) => {
      if (seed === 6 || seed === 8) throw new Error('broken');
      return {};
    });
    expect(words.at(-1)).toBe('10 of 11 seeds, 2 failed, most recently seed 8');
  });

  it('that is aborted returns its results so far', async () => {
    const controller = new AbortController();
    const { seeds, coverage } = await soak(
      { ...options, signal: controller.signal, progress: () => {} },
      async (seed) => {
        if (seed === 6) controller.abort();
        return { runs: 1 };
      },
    );
    expect([seeds, coverage]).toEqual([2, { runs: 2 }]);
  });
});
