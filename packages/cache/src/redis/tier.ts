/**
 * The interface of a store shared by many processes, such as Redis, behind an in-memory cache.
 *
 * A value is loaded under a claim, which a deletion revokes. So one process at a time loads a key,
 * and a load that started before a deletion is not stored.
 */
import type { Lease } from '../lease.ts';

/** A stored value and its remaining TTL. */
export interface Found {
  readonly text: string;
  readonly remainingMs: number;
  readonly lease: Lease;
}

/**
 * The result of `take`. While its lease holds, every change to the key has either been reported or
 * is more recent than `maxStaleMs`. The lease also covers a value filled under the claim.
 */
export type Taken =
  | ({ readonly type: 'value' } & Found)
  /** A miss. The caller holds the claim, and must load the value and call `fill` or `release`. */
  | { readonly type: 'load'; readonly claim: string; readonly lease: Lease }
  /** Another process holds the claim. Retry when the key changes. */
  | { readonly type: 'busy' };

export interface Tier {
  /** Returns the stored value, if any. */
  get(key: string): Promise<Found | undefined>;
  /**
   * Returns the stored value, or tries to claim its load. Like all methods here, it rejects
   * promptly with `CACHE_TIER_AWAY` if the store is unavailable.
   */
  take(key: string): Promise<Taken>;
  /** Stores a loaded value if the claim is still valid. Returns whether it did. */
  fill(key: string, claim: string, text: string, ttlMs: number): Promise<boolean>;
  /** Releases the claim of a failed load. */
  release(key: string, claim: string): Promise<void>;
  delete(key: string): Promise<void>;
  clear(): Promise<void>;
  /** How long memory may serve values without contact with the store. */
  readonly maxStaleMs: number;
  /**
   * Calls `listener` with each key that another process changed, or with `undefined` for all keys.
   */
  onChange(listener: (key: string | undefined) => void): void;
  /** Why the store is unavailable, or undefined while it is available. */
  readonly problem: Error | undefined;
  close(): void;
}
