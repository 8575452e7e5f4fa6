/** What the handler of Next.js needs from its cache. */
import type { TieredCache } from '../redis/tiered-cache.ts';

/** The members that `TieredCache` has only for the handler. */
interface HandlerSupport {
  /** The default time to live. */
  readonly ttlMs: number;
  /** Stores `value`, unless a greater one is stored. */
  setMax(key: string, value: number, ttlMs?: number): Promise<void>;
  /** Bounds memory in bytes, unless the cache has a `maxWeight`. */
  limitBytes(maxWeight: number): void;
  /** Calls `listener` when the store may have lost all its keys. */
  onReset(listener: () => void): void;
}

export type HandlerCache = HandlerSupport &
  Pick<TieredCache<unknown>, 'getShared' | 'fetch' | 'set' | 'delete' | 'deleteTag'>;

/** Reads a recorded time, or 0. The 0 is stored too, so that the next read stays in memory. */
export function readTimeMs(cache: HandlerCache, key: string): Promise<number> {
  return cache.fetch(key, () => 0) as Promise<number>;
}
