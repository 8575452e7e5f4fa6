/** Checks the error of the `sliding-window` estimate against the documented bounds. */
import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { RateLimiter } from '../../src/index.ts';

const LIMIT = 100;
const WINDOW_MS = 60_000;

/** The highest count allowed in any period. */
function fullest(pauseMs: (request: number) => number): number {
  const clock = new ManualClock();
  const options = { limit: LIMIT, windowMs: WINDOW_MS, clock };
  const limiter = new RateLimiter({ ...options, algorithm: 'sliding-window' });
  const allowed: number[] = [];
  let [first, most] = [0, 0];
  for (let request = 0; request < 200_000; request += 1) {
    clock.advance(pauseMs(request));
    if (!limiter.decide('key').allowed) continue;
    allowed.push(clock.monotonic());
    while (clock.monotonic() - allowed[first]! >= WINDOW_MS) first += 1;
    most = Math.max(most, allowed.length - first);
  }
  return most;
}

it('is small for steady callers, and below twice the limit for the worst', () => {
  const draws = 1_000;
  // A deterministic, evenly distributed sequence.
  const drawn = (request: number): number => ((request * 619) % draws) / draws;
  const steady = fullest((request) => -Math.log(1 - drawn(request)) * (WINDOW_MS / LIMIT / 1.5));
  expect(steady).toBeLessThanOrEqual(1.05 * LIMIT);
  // One request starts a window, and all others arrive from its end on.
  const worst = fullest((request) => (request === 1 ? 0.99 * WINDOW_MS : 10));

  expect(worst).toBeGreaterThan(1.5 * LIMIT);
  expect(worst).toBeLessThan(2 * LIMIT);
});
