/** Properties of every algorithm: wait times are exact, and a refund undoes its request. */
import { ManualClock } from '@ds/clock/memory';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type AlgorithmName, RateLimiter } from '../../src/index.ts';

const algorithms: readonly AlgorithmName[] = [
  'token-bucket',
  'fixed-window',
  'sliding-window',
  'sliding-log',
];
/** Random histories of integer delays and costs. */
const history = fc.array(fc.tuple(fc.nat(400), fc.integer({ min: 1, max: 4 })), { maxLength: 30 });
const limit = fc.integer({ min: 1, max: 12 });

function after(algorithm: AlgorithmName, most: number, steps: readonly [number, number][]) {
  const clock = new ManualClock();
  const limiter = new RateLimiter({ limit: most, windowMs: 1_000, algorithm, clock });
  for (const [pauseMs, cost] of steps) {
    clock.advance(pauseMs);
    limiter.decide('key', cost);
  }
  return { clock, limiter };
}

describe.each(algorithms)('%s', (algorithm) => {
  it('allows a denied request after retryAfterMs, and no sooner', async () => {
    await fc.assert(
      fc.property(limit, history, fc.integer({ min: 1, max: 12 }), (most, steps, cost) => {
        const { clock, limiter } = after(algorithm, most, steps);
        const { allowed, retryAfterMs } = limiter.peek('key', cost);
        expect(allowed).toBe(retryAfterMs === 0);
        expect(retryAfterMs === Number.POSITIVE_INFINITY).toBe(cost > most);
        if (allowed || cost > most) return;
        clock.advance(retryAfterMs - 1);
        expect(limiter.peek('key', cost).allowed).toBe(false);
        clock.advance(1);
        expect(limiter.decide('key', cost).allowed).toBe(true);
      }),
    );
  });

  it('is fully available after resetAfterMs', async () => {
    await fc.assert(
      fc.property(limit, history, (most, steps) => {
        const { clock, limiter } = after(algorithm, most, steps);
        clock.advance(limiter.peek('key').resetAfterMs);
        expect(limiter.peek('key')).toEqual({
          allowed: true,
          remaining: most,
          retryAfterMs: 0,
          resetAfterMs: 0,
        });
      }),
    );
  });

  it('allows exactly `remaining` more', async () => {
    await fc.assert(
      fc.property(limit, history, (most, steps) => {
        const { limiter } = after(algorithm, most, steps);
        const { remaining } = limiter.peek('key');
        expect(limiter.peek('key', remaining).allowed).toBe(true);
        expect(limiter.peek('key', remaining + 1).allowed).toBe(false);
      }),
    );
  });

  it('a peek changes nothing, and an immediate refund undoes a request', async () => {
    await fc.assert(
      fc.property(limit, history, fc.integer({ min: 1, max: 4 }), (most, steps, cost) => {
        const { limiter } = after(algorithm, most, steps);
        const before = limiter.peek('key', cost);
        expect(limiter.peek('key', cost)).toEqual(before);
        fc.pre(limiter.decide('key', cost).allowed);
        limiter.refund('key', cost);
        expect(limiter.peek('key', cost).remaining).toBe(before.remaining);
      }),
    );
  });

  it('a limit of one allows one', () => {
    const { limiter } = after(algorithm, 1, []);
    expect([limiter.decide('key'), limiter.decide('key')].map((each) => each.allowed)).toEqual([
      true,
      false,
    ]);
  });
});
