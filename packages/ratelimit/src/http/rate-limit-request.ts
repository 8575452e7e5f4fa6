/** The framework-independent rate-limit decision for one HTTP request. */

import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  checkOptions,
  type Fields,
  integer,
  object,
  oneOf,
  positive,
  syncFunction,
  type Validator,
  validator,
} from '@ds/internal';
import { invokeSync } from '../invoke-callback.ts';
import type { AsyncLimiter, Decision } from '../limiter.ts';
import type { RateLimiterOptions } from '../policy.ts';
import { RateLimiter } from '../rate-limiter.ts';
import {
  addressKey,
  clientAddress,
  type IncomingRequest,
  TRUSTED_PROXIES,
} from './client-address.ts';
import { GuardedLimiter } from './guarded-limiter.ts';
import { type LimitResponse, responseFor, unavailable } from './response.ts';
import { detectPerRequestLimiter } from './warnings.ts';

/** The options of a new {@link RateLimiter}, or an existing limiter. */
export type Limit = RateLimiterOptions | AsyncLimiter;

export interface GateOptions<Request> {
  /**
   * Returns the request's key, such as an API key, or `false` to exempt it. Must be synchronous,
   * like `cost`.
   * @default the client's address, or its /64 network for IPv6
   */
  readonly key?: (request: Request) => string | false;
  /** Returns the request's cost. @default 1 */
  readonly cost?: (request: Request) => number;
  /**
   * The number of your own proxies in front of the server. A higher value lets clients forge their
   * address in `X-Forwarded-For`. @default 0 (use the socket's address)
   */
  readonly trustedProxies?: number;
  /** The policy's name in headers and errors. @default 'default' */
  readonly name?: string;
  /**
   * While the limiter is unavailable, `'deny'` responds with 503 and `'allow'` serves the request.
   * `'refuse'` is a deprecated spelling of `'deny'`. @default 'deny'
   */
  readonly whenUnavailable?: 'deny' | 'allow' | 'refuse';
  /** A slower limiter counts as unavailable. @default 5_000 */
  readonly timeoutMs?: number;
  /** For `timeoutMs`. @default systemClock */
  readonly clock?: Clock;
}

/** Restricted to characters that are safe in headers. */
export const POLICY_NAME: Validator<string> = validator(
  'a short name of letters, digits and - _ .',
  (value) => typeof value === 'string' && /^[\w.-]{1,64}$/.test(value),
  'string',
);

const FIELDS: Fields<GateOptions<never>> = {
  key: syncFunction,
  cost: syncFunction,
  trustedProxies: TRUSTED_PROXIES,
  name: POLICY_NAME,
  whenUnavailable: { ...oneOf('deny', 'allow', 'refuse'), words: "'deny' or 'allow'" },
  timeoutMs: positive,
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
};

/** Rejects `undefined`, which usually comes from a missing header or a forgotten `return`. */
const KEY = validator<string | false>(
  'a string, or false for a request that is not limited',
  (value) => value === false || typeof value === 'string',
);
const COST = integer(0);
const LIMITER = validator<AsyncLimiter>(
  'the options of a RateLimiter, or a limiter with decide() and policy: { limit, windowMs }',
  (value) => {
    const { decide, policy } = value as Partial<AsyncLimiter>;
    const numbers = [policy?.limit, policy?.windowMs];
    return typeof decide === 'function' && numbers.every((each) => typeof each === 'number');
  },
);

const ALLOWED: LimitResponse = { headers: {} };
const MAX_KEY_LENGTH = 1_024;

/**
 * @param who the public function to name in errors
 * @param addressOf returns the underlying request, for the default `key`
 */
export function requestLimiter<Request>(
  who: string,
  limit: Limit,
  options: GateOptions<Request> | undefined,
  addressOf?: (request: Request) => IncomingRequest,
): (request: Request) => LimitResponse | Promise<LimitResponse> {
  const checked = checkOptions(who, options, FIELDS as Fields<GateOptions<Request>>);
  const { name = 'default', whenUnavailable = 'deny', trustedProxies, cost = () => 1 } = checked;
  const { timeoutMs = 5_000, clock = systemClock } = checked;
  const isLimiter = typeof limit === 'object' && limit !== null && 'decide' in limit;
  const limiter = isLimiter
    ? argument(`${who}: the limit`, limit, LIMITER)
    : new RateLimiter(limit);
  const watch = isLimiter ? undefined : detectPerRequestLimiter(who);
  const byAddress = (request: Request): string =>
    addressKey(clientAddress(addressOf!(request), trustedProxies));
  const { key: keyOf = addressOf && byAddress } = checked;
  if (!keyOf)
    throw new TypeError(`${who} needs the option 'key', because the request has no client address`);

  const asked = new GuardedLimiter({ limiter, who, timeoutMs, clock });
  const answer = (decision: Decision | undefined): LimitResponse => {
    if (decision) return responseFor(decision, limiter.policy, name);
    return whenUnavailable === 'allow' ? ALLOWED : unavailable(name);
  };
  return (request) => {
    watch?.();
    // Validate here, so that a bug in a callback is not mistaken for an unavailable limiter.
    const key = invokeSync(who, 'key', keyOf, request, KEY);
    if (key === false) return ALLOWED;
    const taken = invokeSync(who, 'cost', cost, request, COST);
    // Long keys are truncated, so those with a common prefix share a limit.
    const decision = asked.decide(key.slice(0, MAX_KEY_LENGTH), taken);
    return decision && 'then' in decision ? decision.then(answer) : answer(decision);
  };
}
