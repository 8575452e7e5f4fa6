/**
 * The limit that comes with a call.
 *
 * A key's usage is stored without any limit: as a count, or as the tokens that its bucket lacks. Each
 * call compares that usage with its own limit. So a key keeps what it has used when its limit changes.
 */
import { checkOptions, type Fields, integer, required } from '@ds/internal';
import { checkRange, type Policy, type Rate } from './policy.ts';

/**
 * Gives one call a limit of its own, in place of a plain cost. Everything that the key has used
 * counts against this limit, under whichever limit it was used.
 *
 * @example
 * ```ts
 * await limiter.decide(tenant.id, { limit: tenant.plan.limit });
 * ```
 */
export interface CallOptions {
  /** Cost that the key may consume per period of the limiter. */
  readonly limit: number;
  /** Bucket capacity. @default the limiter's `burst` if it was given one, and otherwise `limit` */
  readonly burst?: number;
  /** The cost of this call. @default 1 */
  readonly cost?: number;
}

const WHO = 'the options of a call';

export const CALL_FIELDS: Fields<CallOptions> = {
  limit: /* @__PURE__ */ required(/* @__PURE__ */ integer(1)),
  burst: /* @__PURE__ */ integer(1),
  cost: /* @__PURE__ */ integer(0),
};

export function isCallOptions(call: number | CallOptions): call is CallOptions {
  return typeof call === 'object' && call !== null;
}

/** The caller must validate the result. */
export function costOf(call: number | CallOptions): number {
  if (!isCallOptions(call)) return call;
  return call.cost === undefined ? 1 : call.cost;
}

/**
 * Returns the rate that applies to a call, which is `own` itself unless the call differs from it.
 * @throws {TypeError} for an option of the wrong type, {RangeError} for one out of range
 */
export function rateOfCall(own: Policy, call: number | CallOptions): Rate {
  return isCallOptions(call) ? readRate(own, call) : own;
}

function readRate(own: Policy, call: CallOptions): Rate {
  if (!isUsual(call)) checkOptions(WHO, call, CALL_FIELDS);
  const { limit, burst: givenBurst = own.givenBurst } = call;
  const burst = givenBurst ?? limit;
  if (limit === own.limit && givenBurst === own.givenBurst) return own;
  checkRange(WHO, own.algorithm, own.window / own.ticksPerMs, limit, givenBurst);
  return { limit, burst };
}

/** Runs on every request, so this cheap check comes before the validators. */
function isUsual(call: CallOptions): boolean {
  for (const name in call) if (name !== 'limit' && name !== 'cost') return false;
  return Number.isSafeInteger(call.limit) && call.limit >= 1;
}
