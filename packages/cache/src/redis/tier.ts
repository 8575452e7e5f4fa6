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
  /** Negative for a stale value. */
  readonly remainingMs: number;
  readonly lease: Lease;
  readonly tags?: readonly string[];
}

/** The versions of some tags, and a lease that ends when one of the tags is deleted. */
export interface Stamp {
  readonly versions: readonly (readonly [tag: string, version: string])[];
  readonly lease: Lease;
}

export interface StoreOptions {
  /** How long the store retains the value after its TTL. */
  readonly staleMs?: number;
  /** The value's tags, stamped before it was loaded. */
  readonly stamp?: Stamp | undefined;
}

export interface SetOptions extends Pick<StoreOptions, 'staleMs'> {
  readonly tags?: readonly string[];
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
  /** Returns the stored value, unless it expired more than `staleMs` ago. */
  get(key: string, staleMs?: number): Promise<Found | undefined>;
  /**
   * Returns the stored value, or tries to claim its load. Like all methods here, it rejects
   * promptly with `CACHE_TIER_AWAY` if the store is unavailable.
   */
  take(key: string): Promise<Taken>;
  /** Stores a loaded value if the claim is still valid. Returns whether it did. */
  fill(
    key: string,
    claim: string,
    text: string,
    ttlMs: number,
    options?: StoreOptions,
  ): Promise<boolean>;
  /** Releases the claim of a failed load. */
  release(key: string, claim: string): Promise<void>;
  delete(key: string): Promise<void>;
  clear(): Promise<void>;
  /** Stores a value and revokes any claim. Required for `TieredCache.set`. */
  set?(key: string, text: string, ttlMs: number, options?: SetOptions): Promise<void>;
  /** Returns the tags' current versions, and retains them for `ttlMs`. Required for tags. */
  stamp?(tags: readonly string[], ttlMs: number): Promise<Stamp>;
  /** Invalidates all values stamped with the tag. Required for tags. */
  deleteTag?(tag: string): Promise<void>;
  /**
   * Returns a claim for replacing a stale value, or undefined if the value is not stale or another
   * process is refreshing it. Required for `staleWhileRevalidateMs`.
   */
  claimRefresh?(key: string): Promise<string | undefined>;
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
