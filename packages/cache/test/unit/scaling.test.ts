/** Each limit is several times the linear cost, and far below the quadratic one. */
import { describe, expect, it } from 'vitest';
import { byHand } from './by-hand.ts';
import { create } from './small-cache.ts';

const cpuMsSince = (start: NodeJS.CpuUsage): number => process.cpuUsage(start).user / 1_000;

describe('bookkeeping takes linear time', () => {
  it('for one entry with many tags', async () => {
    const { cache } = create();
    const start = process.cpuUsage();
    for (let i = 0; i < 15_000; i += 1) await cache.fetch('a', () => 1, { tags: [`user ${i}`] });
    expect(cpuMsSince(start)).toBeLessThan(3_000);
    expect(cache.deleteTag('user 7')).toBe(1);
  });

  it('for many tag deletions during many loads', async () => {
    const { cache } = create({ maxEntries: 1_000 });
    const load = byHand<number>();
    const keys = Array.from({ length: 1_000 }, (_, i) => `${i}`);
    const fetches = keys.map((key) => cache.fetch(key, load.work, { tags: [key] }));
    const start = process.cpuUsage();
    for (let i = 1; i < 50_000; i += 1) cache.deleteTag(`${i}`);
    expect(cpuMsSince(start)).toBeLessThan(1_500);
    for (const _ of keys) load.answer(1);
    await Promise.all(fetches);
    expect([...cache.keys()]).toEqual(['0']);
  });
});
