/**
 * All-or-nothing checks against several limits.
 *
 * For example, a request that the tenant's limit denies consumes nothing from the user's limit.
 */
import {
  argument,
  checkOptions,
  type Fields,
  integer,
  object,
  rejectPromise,
  required,
  text,
  type Validator,
  validator,
} from '@ds/internal';
import type { CallOptions } from './call-options.ts';
import { type AsyncLimiter, DECISION, type Decision, type Limiter } from './limiter.ts';

/** A local or remote limiter that supports refunds. */
export interface RefundingLimiter extends AsyncLimiter {
  /** Returns cost that was consumed but not used. */
  refund(key: string, cost?: number): void | Promise<void>;
}

/** One of the limits that a request must pass. */
export interface Check<Of extends RefundingLimiter = Limiter> {
  /** The limiter to consume from. */
  readonly limiter: Of;
  /** The key in that limiter, such as a user or a tenant. */
  readonly key: string;
  /**
   * How much to consume. A limiter of this package also accepts {@link CallOptions} here.
   * @default 1
   */
  readonly cost?: number | CallOptions;
}

const COST = /* @__PURE__ */ integer(0);
const FIELDS: Fields<Check> = {
  limiter: /* @__PURE__ */ required(
    /* @__PURE__ */ object<Limiter>(
      'a synchronous limiter (for others: await decideAllAsync)',
      ...(['decide', 'peek', 'refund'] as const),
    ),
  ),
  key: /* @__PURE__ */ required(text),
  // The limiter validates the options of a call.
  cost: /* @__PURE__ */ validator(
    'an integer from 0, or { limit, burst, cost }',
    (value) => COST.accepts(value) || 'limit' in Object(value),
    'number',
  ),
};
const ASYNC_FIELDS: Fields<Check<RefundingLimiter>> = {
  ...FIELDS,
  limiter: /* @__PURE__ */ required(
    /* @__PURE__ */ object<RefundingLimiter>('a limiter', 'decide', 'refund'),
  ),
};
const CHECKS: Validator<readonly Check[]> = /* @__PURE__ */ validator(
  'an array of { limiter, key, cost }',
  Array.isArray,
);

/**
 * Consumes from all limits or from none, checking them in order. The result has the smallest
 * `remaining` and the longest wait.
 *
 * @example
 * ```ts
 * const { allowed } = decideAll([
 *   { limiter: perUser, key: 'user 7' },
 *   { limiter: perTenant, key: 'acme' },
 * ]);
 * ```
 */
export function decideAll(checks: readonly Check[]): Decision {
  argument('decideAll: the limits', checks, CHECKS);
  for (const check of checks) checkOptions('decideAll', check, FIELDS);
  const decisions: Decision[] = [];
  const taken: Check[] = [];
  let allowed = false;
  try {
    for (const check of checks) {
      const { limiter, key, cost } = check;
      // After a denial, the remaining limits are only peeked at, to find the longest wait.
      const isRefused = taken.length < decisions.length;
      const decision = isRefused
        ? limiter.peek(key, cost as number)
        : limiter.decide(key, cost as number);
      // A promise has none of a decision's fields, so it must not be combined as one.
      rejectPromise(
        decision,
        'decideAll: a limiter returned a promise: use await decideAllAsync(...)',
      );
      decisions.push(argument("decideAll: a limiter's decision", decision, DECISION));
      if (!isRefused && decision.allowed) taken.push(check);
    }
    allowed = taken.length === checks.length;
  } finally {
    // Also refund if a limiter threw, as a closed quota does.
    if (!allowed) for (const { limiter, key, cost } of taken) limiter.refund(key, cost as number);
  }
  return together(allowed, decisions);
}

/**
 * Like {@link decideAll}, for Redis or distributed limiters. Checks them concurrently. If one
 * denies or fails, the others are refunded.
 */
export async function decideAllAsync(
  checks: readonly Check<RefundingLimiter>[],
): Promise<Decision> {
  argument('decideAllAsync: the limits', checks, CHECKS);
  for (const check of checks) checkOptions('decideAllAsync', check, ASYNC_FIELDS);
  const taken: Check<RefundingLimiter>[] = [];
  const ask = async (check: Check<RefundingLimiter>): Promise<Decision> => {
    const decision = argument(
      "decideAllAsync: a limiter's decision",
      await check.limiter.decide(check.key, check.cost as number),
      DECISION,
    );
    if (decision.allowed) taken.push(check);
    return decision;
  };
  const asked = await Promise.allSettled(checks.map(ask));
  const allowed = taken.length === checks.length;
  if (!allowed) {
    const giveBack = async ({ limiter, key, cost }: Check<RefundingLimiter>): Promise<void> =>
      limiter.refund(key, cost as number);
    // A failed refund is safe: the limit is not exceeded, and the tokens refill over time.
    await Promise.allSettled(taken.map(giveBack));
  }
  const decisions = asked.map((each) => {
    if (each.status === 'rejected') throw each.reason;
    return each.value;
  });
  return together(allowed, decisions);
}

/** Combines decisions into the smallest `remaining` and the longest wait. */
function together(allowed: boolean, decisions: readonly Decision[]): Decision {
  return {
    allowed,
    remaining: Math.min(...decisions.map(({ remaining }) => remaining)),
    retryAfterMs: Math.max(0, ...decisions.map(({ retryAfterMs }) => retryAfterMs)),
    resetAfterMs: Math.max(0, ...decisions.map(({ resetAfterMs }) => resetAfterMs)),
  };
}
