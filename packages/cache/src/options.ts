import type { Clock } from '@ds/clock';
import {
  callable,
  type Fields,
  flag,
  integer,
  narrowing,
  number,
  object,
  oneOf,
  positive,
} from '@ds/internal';
import type { RemovalListener } from './entries.ts';
import { POLICY_NAMES, type PolicyName } from './eviction/create.ts';
import type { WaitUntil } from './loader.ts';

/** The options of `new Cache`, which needs `maxEntries`, or `maxWeight` with `weigh`. */
export interface CacheOptions<K, V> {
  /** Maximum number of entries, up to 2^24. Required unless `maxWeight` is set. */
  readonly maxEntries?: number;
  /** Maximum total weight, in the unit of `weigh`, such as bytes. */
  readonly maxWeight?: number;
  /** Returns the weight of an entry, at least 0. A 0 counts as 1. Required with `maxWeight`. */
  readonly weigh?: (value: V, key: K) => number;
  /** Time to live, in ms. @default no expiry */
  readonly ttlMs?: number;
  /** Whether each read restarts the TTL. @default false */
  readonly sliding?: boolean;
  /**
   * Shortens each TTL by a random fraction up to this value (0 to 1), so that entries written
   * together do not expire together. @default 0
   */
  readonly ttlJitter?: number;
  /**
   * For this many ms after expiry, `fetch` returns the stale value immediately and reloads in the
   * background. @default 0
   */
  readonly staleWhileRevalidateMs?: number;
  /**
   * For this many ms after expiry, `fetch` returns the stale value if the load fails. @default 0
   */
  readonly staleIfErrorMs?: number;
  /**
   * `fetch` refreshes an entry in the background when its remaining TTL is below this many ms, and
   * below half its full TTL. @default 0
   */
  readonly refreshAheadMs?: number;
  /**
   * Beta of XFetch, which refreshes at a random time before expiry, earlier for slower loads. It
   * prevents stampedes across nodes. 1 suits most uses, and 0 disables it. @default 0
   */
  readonly earlyRefresh?: number;
  /**
   * Negative caching: the TTL for a load that returns `undefined` or `null`. `weigh` is called for
   * these values too. @default 0
   */
  readonly missingTtlMs?: number;
  /** A slower load is aborted and rejects with `CACHE_LOAD_TIMEOUT`. @default 30_000 */
  readonly loadTimeoutMs?: number;
  /**
   * Whether a load continues, and its result is stored, after its last caller cancels. Use it when
   * loads can outlast the callers' timeouts. `loadTimeoutMs` still applies. @default false
   */
  readonly finishAbandonedLoads?: boolean;
  /**
   * Receives each load, so that it outlives the request that started it. On Cloudflare Workers, pass
   * the `waitUntil` of `cloudflare:workers`; without it, a background refresh ends with its request.
   */
  readonly waitUntil?: WaitUntil;
  /**
   * Deeply freezes plain objects and arrays, so that callers cannot mutate shared values. @default
   * false
   */
  readonly freeze?: boolean;
  /** The eviction policy. @default 'adaptive' */
  readonly policy?: PolicyName;
  /**
   * Called after an entry is removed or its value is replaced. An exception becomes an unhandled
   * rejection.
   */
  readonly onRemove?: RemovalListener<K, V>;
  /**
   * The source of time.
   * @default systemClock
   */
  readonly clock?: Clock | undefined;
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** The argument of `Cache.resize`. A bound that is left out stays as it is. */
export type CacheBounds = Pick<CacheOptions<never, never>, 'maxEntries' | 'maxWeight'>;

export const BOUND_FIELDS: Fields<CacheBounds> = {
  maxEntries: integer(1, 2 ** 24),
  maxWeight: positive,
};

export const CACHE_FIELDS: Fields<CacheOptions<never, never>> = {
  ...BOUND_FIELDS,
  weigh: callable,
  ttlMs: narrowing(positive),
  sliding: flag,
  ttlJitter: number(0, 1),
  staleWhileRevalidateMs: number(0),
  staleIfErrorMs: number(0),
  refreshAheadMs: number(0),
  earlyRefresh: number(0),
  missingTtlMs: number(0),
  loadTimeoutMs: positive,
  finishAbandonedLoads: flag,
  waitUntil: callable,
  freeze: flag,
  policy: oneOf(...POLICY_NAMES),
  onRemove: callable,
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  random: callable,
};
