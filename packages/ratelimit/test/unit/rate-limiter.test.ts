import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it } from 'vitest';
import { decideAll, RateLimiter, type RateLimiterOptions } from '../../src/index.ts';

function limiterOf(options: Partial<RateLimiterOptions> = {}) {
  const clock = new ManualClock();
  return { clock, limiter: new RateLimiter({ limit: 3, windowMs: 1_000, clock, ...options }) };
}

describe('a key', () => {
  it('that was penalized is denied until its debt is repaid', () => {
    const { clock, limiter } = limiterOf();
    limiter.penalize('a', 6);
    expect(limiter.decide('a')).toMatchObject({ allowed: false, remaining: 0 });
    clock.advance(1_300);
    expect(limiter.decide('a').allowed).toBe(false);
    clock.advance(100);
    expect(limiter.decide('a').allowed).toBe(true);
  });

  it('that is blocked is denied for the duration, then limited normally', () => {
    const { clock, limiter } = limiterOf();
    limiter.block('a', 5_000);
    expect(limiter.decide('a')).toMatchObject({ allowed: false, retryAfterMs: 5_000 });
    expect(limiter.decide('b').allowed).toBe(true);
    clock.advance(4_999);
    expect(limiter.peek('a').allowed).toBe(false);
    clock.advance(1);
    expect(limiter.decide('a')).toMatchObject({ allowed: true, remaining: 2 });
  });

  it('that is blocked briefly reports the longer wait of its limit', () => {
    const { clock, limiter } = limiterOf();
    limiter.penalize('a', 6);
    limiter.block('a', 10);
    const { retryAfterMs } = limiter.decide('a');
    clock.advance(retryAfterMs - 1);
    expect(limiter.decide('a').allowed).toBe(false);
    clock.advance(1);
    expect(limiter.decide('a').allowed).toBe(true);
  });

  it('can be refunded in the next window', () => {
    const { clock, limiter } = limiterOf({ limit: 10, algorithm: 'sliding-window' });
    limiter.decide('a', 10);
    clock.advance(1_000);
    expect(limiter.peek('a').remaining).toBe(0);
    limiter.refund('a', 4);
    expect(limiter.peek('a').remaining).toBe(4);
  });

  it('is refunded its newest requests, while older ones expire normally', () => {
    const { clock, limiter } = limiterOf({ limit: 10, algorithm: 'sliding-log' });
    limiter.decide('a', 2);
    clock.advance(100);
    limiter.decide('a', 3);
    limiter.refund('a', 3);
    clock.advance(100);
    expect(limiter.decide('a', 4).remaining).toBe(4);
    clock.advance(800);
    expect(limiter.peek('a').remaining).toBe(6);
    clock.advance(200);
    expect(limiter.peek('a').remaining).toBe(10);
  });

  it('has no usage after a reset', () => {
    const { limiter } = limiterOf();
    limiter.decide('a', 3);
    limiter.block('a', 5_000);
    limiter.reset('a');
    expect(limiter.peek('a')).toMatchObject({ allowed: true, remaining: 3 });
  });
});

describe('memory', () => {
  it('follows the keys in use, without a timer', () => {
    const { clock, limiter } = limiterOf({ windowMs: 100 });
    for (let i = 0; i < 100_000; i += 1) {
      limiter.decide(`key-${i}`);
      clock.advance(1);
    }
    // Each key's usage is back to 0 after 34 ms, and the key is kept for a second.
    expect(limiter.status().keys).toBeLessThan(1_100);
    expect(limiter.status().forgotten).toBe(0);
    expect(clock.pendingTimers).toBe(0);
  });

  it('never exceeds maxKeys, and counts the usage of evicted keys', () => {
    const { limiter } = limiterOf({ maxKeys: 100, limit: 10 });
    let allowed = 0;
    for (let round = 0; round < 20; round += 1) {
      for (let i = 0; i < 200; i += 1) if (limiter.decide(`key-${i}`).allowed) allowed += 1;
    }
    const { keys, forgotten } = limiter.status();
    expect(keys).toBe(100);
    expect(forgotten).toBeGreaterThan(0);
    expect(allowed - 200 * 10).toBeLessThanOrEqual(forgotten);
  });

  it('a flood of new keys does not evict a throttled one', () => {
    const { limiter } = limiterOf({ maxKeys: 997, limit: 10 });
    while (limiter.decide('abuser').allowed);
    for (let i = 0; i < 50_000; i += 1) limiter.decide(`other-${i}`);
    expect(limiter.decide('abuser').allowed).toBe(false);
  });
});

describe('all-or-nothing checks', () => {
  it('consume from all limits or from none', () => {
    const user = limiterOf().limiter;
    const tenant = limiterOf({ limit: 2 }).limiter;
    const request = [
      { limiter: user, key: 'u1' },
      { limiter: tenant, key: 't1' },
    ];
    expect(decideAll(request)).toMatchObject({ allowed: true, remaining: 1 });
    expect(decideAll(request)).toMatchObject({ allowed: true, remaining: 0 });
    expect(decideAll(request).allowed).toBe(false);
    expect(user.peek('u1').remaining).toBe(1);
  });

  it('work when the same limit appears twice', () => {
    const { limiter } = limiterOf();
    const twice = [
      { limiter, key: 'a', cost: 2 },
      { limiter, key: 'a', cost: 2 },
    ];
    expect(decideAll(twice).allowed).toBe(false);
    expect(limiter.peek('a').remaining).toBe(3);
  });

  it('reject an asynchronous limiter, and refund the others', () => {
    const perUser = new RateLimiter({ limit: 2, per: 'hour' });
    const later = () => Promise.reject(new Error('unseen')) as never;
    const onRedis = { ...perUser, decide: later, peek: later, refund: () => {} };
    const request = [
      { limiter: perUser, key: 'a' },
      { limiter: onRedis, key: 'a' },
    ];
    expect(() => decideAll(request)).toThrow('await decideAllAsync');
    expect(perUser.peek('a').remaining).toBe(2);
    const limiter = { decide: later, refund: later } as never;
    expect(() => decideAll([{ limiter, key: 'a' }])).toThrow('await decideAllAsync');
  });
});

describe('invalid arguments are rejected', () => {
  it.each([
    [{ limit: 0, per: 'minute' }, 'limit must be an integer of at least 1'],
    [{ limit: 0.5, per: 'minute' }, 'limit must be an integer'],
    [{ limit: Number.POSITIVE_INFINITY, per: 'minute' }, 'limit must be an integer'],
    [{ limit: 5 }, 'pass exactly one period'],
    [{ limit: 5, per: 'minute', windowMs: 5 }, 'pass exactly one period'],
    [{ limit: 5, per: 'min' }, '"second" or "minute"'],
    [{ limit: 5, max: 7, per: 'minute' }, "no option 'max'"],
    [{ limit: 5, per: 'minute', burst: 9, algorithm: 'fixed-window' }, 'burst is for buckets'],
    [{ limit: 1e6, per: 'minute', algorithm: 'sliding-log' }, 'records each request'],
    [{ limit: 1_779_199_853, per: 'month' }, 'must be at most 1779199852'],
    [{ limit: 5, windowMs: 1e-4 }, 'use a longer one'],
  ])('%j', (options, sentence) => {
    expect(() => new RateLimiter(options as never)).toThrow(sentence);
  });

  it.each([-1, 0.5, Number.NaN, Number.POSITIVE_INFINITY, '1', 2n])('a cost of %s', (cost) => {
    expect(() => limiterOf().limiter.decide('a', cost as number)).toThrow('the cost must be');
  });

  it('a key that is no string, or a very long one', () => {
    const { limiter } = limiterOf();
    expect(() => limiter.decide(undefined as never)).toThrow('must be a string');
    expect(() => limiter.decide('x'.repeat(1e6))).toThrow('hash it');
  });
});
