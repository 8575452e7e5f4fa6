/** Which cost a server gets back when an outage holds back a refund or a reset. */
import { expect, it } from 'vitest';
import type { Update } from '../../src/fallback.ts';
import { RateLimitError } from '../../src/index.ts';
import { RESERVED_MS, SEND_ANYWAY } from '../../src/reservations.ts';
import { type Delivery, SentDecisions } from '../../src/sent-decisions.ts';

const OUTAGE = new RateLimitError('RATELIMIT_UNAVAILABLE', 'down', { cause: 'timeout' });
const ALLOWED = { allowed: true, remaining: 0, retryAfterMs: 0, resetAfterMs: 0 };
const SENT = { isHeldBack: false };
const HELD_BACK = { isHeldBack: true };

function startOutage({ hasCustomFallback = false } = {}) {
  /** The refunds that were sent despite the outage. */
  const refunds: number[] = [];
  const time = { nowMs: 0 };
  const decisions = new SentDecisions({
    clock: { monotonic: () => time.nowMs },
    refundAnyway: (_, cost) => void refunds.push(cost),
    hasCustomFallback,
  });

  /** Makes an update of the key 'ada' fail. Resolves to the error that its caller gets, if any. */
  function fail(operation: Update['operation'], amount = 0, { isHeldBack = true, nowMs = 0 } = {}) {
    time.nowMs = nowMs;
    const sending = decisions.sendUpdate({ operation, key: 'ada', amount }, (delivery) => {
      if (isHeldBack) delivery.isHeldBack = true;
      return Promise.reject(OUTAGE);
    });
    return sending.catch((error: unknown) => error);
  }

  /** The fallback admits a request whose call has failed. */
  const admit = (key: string, cost: number, delivery: Delivery) =>
    decisions.followFallback(key, cost, delivery, Promise.resolve(ALLOWED));
  return { decisions, refunds, admit, fail };
}

it.each([
  [true, [2]],
  [false, []],
])(
  'if a request was turned away and is allowed late (%s), %j is refunded',
  async (isLate, cost) => {
    const { decisions, refunds } = startOutage();
    const delivery = { ...SENT, isAllowedLate: Promise.resolve(isLate) };
    const following = decisions.followFallback('ada', 2, delivery, Promise.reject(OUTAGE));
    await expect(following).rejects.toBe(OUTAGE);
    expect(refunds).toEqual(cost);
  },
);

it('the refund of an unanswered decision is sent once, and resolves', async () => {
  const { refunds, admit, fail } = startOutage();
  await admit('ada', 2, SENT);
  expect(await fail('refund', 2)).toBeUndefined();
  expect(await fail('refund', 2)).toBe(OUTAGE);
  expect(refunds).toEqual([2]);
});

it.each(['the server', 'a custom fallback'])(
  'the refund of a decision by %s rejects, and is sent only if its caller asks',
  async (decider) => {
    const hasCustomFallback = decider === 'a custom fallback';
    const { decisions, refunds, admit, fail } = startOutage({ hasCustomFallback });
    if (hasCustomFallback) await admit('ada', 2, SENT);
    else decisions.noteAllowed('ada', 2, 0);

    const error = await fail('refund', 2);
    expect(error).toMatchObject({ code: OUTAGE.code, cause: 'timeout' });
    expect(refunds).toEqual([]);
    Object(error)[SEND_ANYWAY]();
    expect(refunds).toEqual([2]);
  },
);

it('a server that got no decision gets nothing back', async () => {
  const { refunds, admit, fail } = startOutage();
  await admit('ada', 1, HELD_BACK);
  expect(await fail('refund', 1)).toBe(OUTAGE);
  expect(await fail('reset')).toBe(OUTAGE);
  expect(refunds).toEqual([]);
});

it('the refund of a held-back decision does not cancel the count of a sent one', async () => {
  const { refunds, admit, fail } = startOutage();
  await admit('ada', 1, SENT);
  await admit('ada', 1, HELD_BACK);
  expect(await fail('refund', 1)).toBe(OUTAGE);
  expect(refunds).toEqual([]);
});

it.each(['refund', 'reset'] as const)(
  'a %s that timed out is not sent twice',
  async (operation) => {
    const { refunds, admit, fail } = startOutage();
    await admit('ada', 1, SENT);
    expect(await fail(operation, operation === 'refund' ? 1 : 0, SENT)).toBe(OUTAGE);
    expect(refunds).toEqual([]);
  },
);

it("a held-back reset returns the key's sent decisions and penalties, once", async () => {
  const { decisions, refunds, admit, fail } = startOutage();
  decisions.noteAllowed('ada', 8, 0);
  decisions.noteAllowed('bob', 64, 0);
  await admit('ada', 16, SENT);
  await admit('ada', 32, HELD_BACK);
  await fail('penalize', 1, SENT);
  await fail('penalize', 2, HELD_BACK);
  await fail('block', 4, SENT);
  expect(refunds).toEqual([]);

  expect([await fail('reset'), await fail('reset')]).toEqual([OUTAGE, OUTAGE]);
  expect(refunds).toEqual([8 + 16 + 1]);
});

it.each(['block', 'penalize'] as const)('a held-back %s returns nothing', async (operation) => {
  const { refunds, admit, fail } = startOutage();
  await admit('ada', 1, SENT);
  expect(await fail(operation, 1)).toBe(OUTAGE);
  expect(refunds).toEqual([]);
});

it.each([
  ['idle', 2 * RESERVED_MS - 1, [1]],
  ['idle', 2 * RESERVED_MS, []],
  ['busy', 2 * RESERVED_MS - 1, [1]],
  ['busy', 2 * RESERVED_MS, []],
])(
  'if the limiter is %s, a reset %i ms after a decision returns %j',
  async (state, ageMs, cost) => {
    const { decisions, refunds, fail } = startOutage();
    const startMs = 10 * RESERVED_MS;
    decisions.noteAllowed('ada', 1, startMs);
    if (state === 'busy') decisions.noteAllowed('bob', 1, startMs + RESERVED_MS);
    await fail('reset', 0, { nowMs: startMs + ageMs });
    expect(refunds).toEqual(cost);
  },
);

it.each(['answered', 'unanswered'])('at most 10,000 %s decisions stay in memory', async (kind) => {
  const { decisions, refunds, admit, fail } = startOutage();
  decisions.noteAllowed('ada', 1, 0);
  for (let i = 0; i < 10_000; i += 1) {
    if (kind === 'answered') decisions.noteAllowed(`key ${i}`, 1, 0);
    else await admit(`key ${i}`, 1, SENT);
  }
  await fail('reset');
  expect(refunds).toEqual([]);
});
