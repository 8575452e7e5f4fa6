import type { Clock } from '@ds/clock';
import { describe, expect, it } from 'vitest';
import { Cache } from '../../src/index.ts';

/** A host that can forget its pending timers, as workerd does at the end of a request. */
function forgetfulHost() {
  let nowMs = 0;
  const timers = new Set<{ atMs: number; fire: () => void }>();
  const clock: Clock = {
    now: () => nowMs,
    monotonic: () => nowMs,
    setTimer(delayMs, fire) {
      const timer = { atMs: nowMs + delayMs, fire };
      timers.add(timer);
      return { cancel: () => void timers.delete(timer) };
    },
  };
  const advance = (ms: number): void => {
    nowMs += ms;
    for (const timer of timers) if (timer.atMs <= nowMs && timers.delete(timer)) timer.fire();
  };
  return { clock, advance, dropTimers: () => timers.clear() };
}

describe('on a host that loses timers', () => {
  it.each([1, 1_000])('an entry expires, after %i reads in one task', async (reads) => {
    const { clock, advance, dropTimers } = forgetfulHost();
    const cache = new Cache<string, number>({ maxEntries: 10, ttlMs: 100, clock });
    for (let round = 0; round < 3; round += 1) {
      cache.set('a', round);
      for (let i = 1; i < reads; i += 1) cache.get('a');
      expect(cache.get('a')).toBe(round);
      dropTimers();
      await Promise.resolve();
      advance(100);
      expect(cache.get('a')).toBeUndefined();
    }
  });

  it('an entry expires when a fake clock advances in the middle of a burst', () => {
    const { clock, advance } = forgetfulHost();
    const cache = new Cache<string, number>({ maxEntries: 10, ttlMs: 100, clock });
    cache.set('a', 1);
    for (let i = 0; i < 1_000; i += 1) cache.get('a');
    advance(100);
    expect(cache.get('a')).toBeUndefined();
  });

  it('an entry expires on time in a loop that never yields', () => {
    const { clock, advance, dropTimers } = forgetfulHost();
    const cache = new Cache<string, number>({ maxEntries: 10, ttlMs: 100, clock });
    cache.set('a', 1);
    for (let i = 0; i < 1_000; i += 1) cache.get('a');
    dropTimers();
    advance(100);
    expect([cache.has('a'), cache.peek('a'), [...cache]]).toEqual([false, undefined, []]);
    expect(cache.get('a')).toBeUndefined();
  });

  it('a caller that joins a hung load still times out', async () => {
    const { clock, advance, dropTimers } = forgetfulHost();
    const cache = new Cache<string, number>({ maxEntries: 10, loadTimeoutMs: 100, clock });
    const hang = () => new Promise<number>(() => {});
    const first = cache.fetch('a', hang);
    dropTimers();
    advance(10);
    const second = cache.fetch('a', hang);
    advance(90);
    const timedOut = { status: 'rejected', reason: { code: 'CACHE_LOAD_TIMEOUT' } };
    expect(await Promise.allSettled([first, second])).toMatchObject([timedOut, timedOut]);
  });
});
