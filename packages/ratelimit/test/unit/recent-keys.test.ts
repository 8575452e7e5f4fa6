import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { RateLimiter } from '../../src/index.ts';

/** Each key's bucket is full again before the next key arrives. */
async function visit(limiter: RateLimiter, clock: ManualClock, prefix: string): Promise<void> {
  for (let i = 0; i < 500; i += 1) {
    limiter.decide(`${prefix} ${i}`);
    await clock.advance(1);
  }
}

it('keeps a key with a full bucket for a second, and then reclaims it', async () => {
  const clock = new ManualClock();
  const limiter = new RateLimiter({ limit: 1_000, per: 'second', clock });
  await visit(limiter, clock, 'early');
  expect(limiter.status().keys).toBe(500);
  await clock.advance(1_000);
  await visit(limiter, clock, 'late');
  expect(limiter.status().keys).toBe(500);
});

it('never evicts a key with usage to keep one without', async () => {
  const clock = new ManualClock();
  const limiter = new RateLimiter({ limit: 1_000, per: 'second', maxKeys: 40, clock });
  limiter.penalize('throttled', 5_000);
  await visit(limiter, clock, 'polite');
  expect(limiter.status().keys).toBeLessThan(40);
  expect(limiter.status().forgotten).toBe(0);
  expect(limiter.decide('throttled').allowed).toBe(false);
});
