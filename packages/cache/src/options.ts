import type { Clock } from '@ds/clock';
import {
  callable,
  type Fields,
  flag,
  integer,
  number,
  object,
  oneOf,
  positive,
} from '@ds/internal';
import type { RemovalListener } from './entries.ts';
import { POLICY_NAMES, type PolicyName } from './policies/create.ts';

export interface CacheOptions<K, V> {
  /** At most this many entries. Needed unless there is `maxWeight`. */
  readonly maxEntries?: number;
  /** At most this much weight in all, in the unit of `weigh`, such as bytes. */
  readonly maxWeight?: number;
  /** What an entry weighs, at least 0. Needed with `maxWeight`. */
  readonly weigh?: (value: V, key: K) => number;
  /** How long an entry is served, in ms. @default for as long as there is room */
  readonly ttlMs?: number;
  /** Each read begins `ttlMs` anew. @default false */
  readonly sliding?: boolean;
  /**
   * Shortens each `ttlMs` by a draw of up to this part of it, so that entries that came together
   * do not expire together. From 0 to 1. @default 0
   */
  readonly ttlJitter?: number;
  /**
   * For this long after its time `fetch` answers with the old value at once and loads a new one in
   * the background. In ms. @default 0
   */
  readonly staleWhileRevalidateMs?: number;
  /** For this long after its time the old value stands in for a load that fails. @default 0 */
  readonly staleIfErrorMs?: number;
  /**
   * When an entry has less time left than this, and than half of its whole time, `fetch` answers
   * with it and loads a new value in the background. In ms. @default 0
   */
  readonly refreshAheadMs?: number;
  /**
   * Loads anew a little before the time is up, the earlier the longer loads take, so that callers
   * do not wait and nodes do not load at once: XFetch's beta. 1 suits most, 0 is off. @default 0
   */
  readonly earlyRefresh?: number;
  /**
   * How long `fetch` remembers that there is nothing: `undefined` or `null`. `weigh` is asked for
   * these, too. @default 0
   */
  readonly missingTtlMs?: number;
  /** A load that takes longer is aborted, and rejects with `CACHE_LOAD_TIMEOUT`. @default 30_000 */
  readonly loadTimeoutMs?: number;
  /**
   * Freezes plain objects and arrays, so that no caller can change what others get. @default false
   */
  readonly freeze?: boolean;
  /** Who goes when there is no room. @default 'adaptive' */
  readonly policy?: PolicyName;
  /**
   * Called after an entry has gone or has got another value. What it throws is an unhandled
   * rejection.
   */
  readonly onRemove?: RemovalListener<K, V>;
  /** @default systemClock */
  readonly clock?: Clock;
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number;
}

export const CACHE_FIELDS: Fields<CacheOptions<never, never>> = {
  maxEntries: integer(1, 2 ** 24),
  maxWeight: positive,
  weigh: callable,
  ttlMs: positive,
  sliding: flag,
  ttlJitter: number(0, 1),
  staleWhileRevalidateMs: number(0),
  staleIfErrorMs: number(0),
  refreshAheadMs: number(0),
  earlyRefresh: number(0),
  missingTtlMs: number(0),
  loadTimeoutMs: positive,
  freeze: flag,
  policy: oneOf(...POLICY_NAMES),
  onRemove: callable,
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  random: callable,
};
