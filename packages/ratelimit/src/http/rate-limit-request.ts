/** The decision about one request, the same for every framework. */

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
import { ask } from '../invoke-callback.ts';
import type { AsyncLimiter, Decision } from '../limiter.ts';
import type { RateLimiterOptions } from '../policy.ts';
import { RateLimiter } from '../rate-limiter.ts';
import { watchForNew } from './warnings.ts';
import { type Answer, answerTo, unavailable } from './response.ts';
import { AskedLimiter } from './guarded-limiter.ts';
import {
  addressKey,
  clientAddress,
  type IncomingRequest,
  TRUSTED_PROXIES,
} from './client-address.ts';

/** What to limit by: the options of a {@link RateLimiter}, or a limiter that is there already. */
export type Limit = RateLimiterOptions | AsyncLimiter;

export interface GateOptions<Request> {
  /**
   * Whom a request counts for, such as an API key; requests for which it is `false` are not
   * limited. Answers at once, as `cost` does.
   * @default the client's address, IPv6 by its network of 64 bits
   */
  readonly key?: (request: Request) => string | false;
  /** How much a request takes. @default 1 */
  readonly cost?: (request: Request) => number;
  /**
   * How many proxies of your own a request passes, and not one more: only what they wrote into
   * `X-Forwarded-For` may count. @default 0: the address of the connection
   */
  readonly trustedProxies?: number;
  /** What the policy is called in headers and errors. @default 'default' */
  readonly name?: string;
  /** While the limiter cannot answer: `refuse` by a 503, or `allow`. @default 'refuse' */
  readonly whenUnavailable?: 'refuse' | 'allow';
  /** A limiter that takes longer cannot answer. @default 5_000 */
  readonly timeoutMs?: number;
  /** For `timeoutMs`. @default systemClock */
  readonly clock?: Clock;
}

/** It goes into headers. */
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
  whenUnavailable: oneOf('refuse', 'allow'),
  timeoutMs: positive,
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
};

/** Not `undefined`, which comes from a header that is not there, or from a forgotten `return`. */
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

const ALLOWED: Answer = { headers: {} };
const MAX_KEY_LENGTH = 1_024;

/**
 * @param who the function that its user called
 * @param addressOf where the request comes from, when its user named no `key`
 */
export function gate<Request>(
  who: string,
  limit: Limit,
  options: GateOptions<Request> | undefined,
  addressOf?: (request: Request) => IncomingRequest,
): (request: Request) => Answer | Promise<Answer> {
  const checked = checkOptions(who, options, FIELDS as Fields<GateOptions<Request>>);
  const { name = 'default', whenUnavailable = 'refuse', trustedProxies, cost = () => 1 } = checked;
  const { timeoutMs = 5_000, clock = systemClock } = checked;
  const isLimiter = typeof limit === 'object' && limit !== null && 'decide' in limit;
  const limiter = isLimiter
    ? argument(`${who}: the limit`, limit, LIMITER)
    : new RateLimiter(limit);
  const watch = isLimiter ? undefined : watchForNew(who);
  const byAddress = (request: Request): string =>
    addressKey(clientAddress(addressOf!(request), trustedProxies));
  const { key: keyOf = addressOf && byAddress } = checked;
  if (!keyOf)
    throw new TypeError(`${who} needs the option 'key': a request does not tell its sender`);

  const asked = new AskedLimiter({ limiter, who, timeoutMs, clock });
  const answer = (decision: Decision | undefined): Answer => {
    if (decision) return answerTo(decision, limiter.policy, name);
    return whenUnavailable === 'allow' ? ALLOWED : unavailable(name);
  };
  return (request) => {
    watch?.();
    // Checked here, since a mistake must not look like a limiter that is away.
    const key = ask(who, 'key', keyOf, request, KEY);
    if (key === false) return ALLOWED;
    const taken = ask(who, 'cost', cost, request, COST);
    // Whoever sends a very long key shares it with those whose keys begin alike.
    const decision = asked.decide(key.slice(0, MAX_KEY_LENGTH), taken);
    return decision && 'then' in decision ? decision.then(answer) : answer(decision);
  };
}
