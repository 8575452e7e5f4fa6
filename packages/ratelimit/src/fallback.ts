/**
 * What decides while whoever counts for all processes cannot be asked: a stated policy, at once.
 * Nobody is told that a quota is used up because of it.
 */
import { argument, type Validator, validator } from '@ds/internal';
import { RateLimitError } from './errors.ts';
import { type AsyncLimiter, DECISION, type Decision } from './limiter.ts';
import type { RateLimiterOptions } from './policy.ts';
import { RateLimiter } from './rate-limiter.ts';

/** A limiter of your own, also one on another server: it has to answer within its own time. */
export interface OwnSubstitute extends AsyncLimiter {
  peek(key: string, cost?: number): Decision | Promise<Decision>;
}

/**
 * - `'alone'`: this process counts by itself, so that each one allows as much as the limit says
 * - `'refuse'`: the call rejects with `RATELIMIT_UNAVAILABLE`; the middleware answers 503
 * - `'allow'`: everything is allowed
 * - a limiter of your own decides, such as one with a part of the limit for each process
 */
export type WhenAway = 'alone' | 'refuse' | 'allow' | OwnSubstitute;

export const WHEN_AWAY: Validator<WhenAway> = /* @__PURE__ */ validator(
  "'alone', 'refuse', 'allow' or a limiter",
  (value) =>
    ['alone', 'refuse', 'allow'].includes(value as string) ||
    ['decide', 'peek'].every((name) => typeof (value as never)?.[name] === 'function'),
);

export class Substitute {
  readonly #limiter: OwnSubstitute | undefined;
  readonly #allowsAll: boolean;
  /** How much was allowed in this way: no bound of the shared limit holds for it. */
  allowed = 0;

  constructor(whenAway: WhenAway, options: RateLimiterOptions) {
    this.#allowsAll = whenAway === 'allow';
    if (whenAway === 'alone') this.#limiter = new RateLimiter(options);
    else if (typeof whenAway === 'object') this.#limiter = whenAway;
  }

  /** @throws {RateLimitError} `RATELIMIT_UNAVAILABLE` when the policy is to refuse */
  async decide(key: string, cost: number, why: string, cause?: unknown): Promise<Decision> {
    const decision = await (this.#limiter?.decide(key, cost) ?? this.#fixed(why, cause));
    argument('what the limiter of whenAway answers', decision, DECISION);
    if (decision.allowed) this.allowed += cost;
    return decision;
  }

  /** What `decide` would answer. Takes nothing. */
  async peek(key: string, cost: number, why: string, cause?: unknown): Promise<Decision> {
    return this.#limiter?.peek(key, cost) ?? this.#fixed(why, cause);
  }

  #fixed(why: string, cause: unknown): Decision {
    if (this.#allowsAll) return { allowed: true, remaining: 0, retryAfterMs: 0, resetAfterMs: 0 };
    throw new RateLimitError('RATELIMIT_UNAVAILABLE', why, { cause });
  }
}
