import { ManualClock } from '@ds/clock/memory';
import { expect, it, vi } from 'vitest';
import { Cache } from '../../src/index.ts';

it("hands each load to the call's waitUntil, or else to the cache's", async () => {
  const [clock, ofCache, ofCall] = [new ManualClock(), vi.fn(), vi.fn()];
  const lifetimes = { ttlMs: 10, staleWhileRevalidateMs: 100 };
  const cache = new Cache({ maxEntries: 9, ...lifetimes, clock, waitUntil: ofCache });
  await cache.fetch('a', () => 'old');
  clock.advance(20);
  const failing = () => Promise.reject(new Error('the database is down'));
  expect(await cache.fetch('a', failing, { waitUntil: ofCall })).toBe('old');
  expect([ofCache.mock.calls.length, ofCall.mock.calls.length]).toEqual([1, 1]);
  await expect(ofCall.mock.calls[0]![0]).resolves.toBeUndefined();
  expect(cache.status().failedLoads).toBe(1);
});
