import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { RateLimiter } from '../../src/index.ts';
import { groupAt, RESERVED_MS, reserve } from '../../src/reservations.ts';
import { BLOCKING, testReservations } from '../conformance/reservation-suite.ts';

it.each(['token-bucket', 'sliding-log', 'sliding-window', 'fixed-window'] as const)(
  'with blockMs, %s blocks a key that exceeds its limit, and retries do not extend the block',
  (algorithm) => {
    const clock = new ManualClock();
    const limiter = new RateLimiter({ limit: 2, per: 'second', blockMs: 60_000, algorithm, clock });
    expect([limiter.decide('ada').allowed, limiter.decide('ada').allowed]).toEqual([true, true]);
    expect(limiter.peek('ada').retryAfterMs).toBeLessThanOrEqual(2_000);
    expect(limiter.decide('ada')).toMatchObject({ allowed: false, retryAfterMs: 60_000 });
    clock.advance(59_000);
    expect(limiter.decide('ada')).toMatchObject({ allowed: false, retryAfterMs: 1_000 });
    expect(limiter.decide('bob').allowed).toBe(true);
    clock.advance(1_000);
    expect(limiter.decide('ada').allowed).toBe(true);
  },
);

testReservations(async () => Array(2).fill(new RateLimiter(BLOCKING)));

it('a request that never ends puts off a block for a minute only', () => {
  const clock = new ManualClock();
  const limiter = new RateLimiter({ ...BLOCKING, clock });
  reserve(limiter, 'ada', 3);
  expect(limiter.decide('ada').retryAfterMs).toBeLessThan(BLOCKING.blockMs);
  clock.advance(RESERVED_MS);
  expect(limiter.decide('ada').retryAfterMs).toBe(BLOCKING.blockMs);
});

it('later requests of the key do not keep a request that never ends open', async () => {
  const clock = new ManualClock();
  const limiter = new RateLimiter({ ...BLOCKING, clock });
  reserve(limiter, 'ada', 1);
  clock.advance(RESERVED_MS / 2);
  const [ended, open] = [await reserve(limiter, 'ada', 1), await reserve(limiter, 'ada', 1)];
  ended.release!();
  clock.advance(RESERVED_MS / 2);
  expect(limiter.decide('ada').retryAfterMs).toBeLessThan(BLOCKING.blockMs);
  open.release!();
  expect(limiter.decide('ada').retryAfterMs).toBe(BLOCKING.blockMs);
});

it('the reservations of one second are one group, which bounds their memory', () => {
  expect([5_000, 5_999, 6_000].map(groupAt)).toEqual([5, 5, 6]);
});
