/** Blocks and reservations while a shared limiter's backend is unavailable. */
import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { FallbackLimiter, type WhenUnavailable } from '../../src/fallback.ts';
import { RateLimitError, RateLimiter } from '../../src/index.ts';

const POLICY = { limit: 1, per: 'day', blockMs: 1e9, clock: new ManualClock() } as const;

function withBlock(whenUnavailable: WhenUnavailable): FallbackLimiter {
  const fallback = new FallbackLimiter(whenUnavailable, POLICY, { source: 'redis', name: 'login' });
  fallback.noteBlock('ada', 500);
  return fallback;
}

it.each([
  ['the local', 'local'],
  ['a custom', new RateLimiter(POLICY)],
] as const)('%s fallback keeps a known block until it is lifted', async (_, whenUnavailable) => {
  const fallback = withBlock(whenUnavailable);
  for (const call of ['peek', 'decide', 'reserve'] as const) {
    expect(await fallback[call]('ada', 1, 'down')).toMatchObject({
      allowed: false,
      retryAfterMs: 500,
    });
  }
  fallback.noteBlock('ada', 0);
  expect((await fallback.peek('ada', 1, 'down')).allowed).toBe(true);
  expect(await fallback.reserve('ada', 1, 'down')).toHaveProperty('release');
});

it.each(['peek', 'decide', 'reserve'] as const)(
  "%s ignores blocks under 'allow' and 'deny'",
  async (call) => {
    expect((await withBlock('allow')[call]('ada', 1, 'down')).allowed).toBe(true);
    await expect(withBlock('deny')[call]('ada', 1, 'down')).rejects.toMatchObject({
      code: 'RATELIMIT_UNAVAILABLE',
    });
  },
);

it('a custom fallback gets no update that its owner may forward as well', async () => {
  const custom = new RateLimiter({ ...POLICY, limit: 5 });
  custom.decide('bob', 2);
  const outage = new RateLimitError('RATELIMIT_UNAVAILABLE', 'down');
  for (const operation of ['refund', 'penalize'] as const) {
    const updating = withBlock(custom).update({ operation, key: 'bob', amount: 1 }, () =>
      Promise.reject(outage),
    );
    await expect(updating).rejects.toBe(outage);
    expect(custom.peek('bob').remaining).toBe(3);
  }
});
