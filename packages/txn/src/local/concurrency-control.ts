/** What the commit path needs from the lock table. */
import type { Key, Span } from '../keys.ts';

export type LockMode = 'shared' | 'exclusive';

/** One attempt, compared by identity. It has at most one pending request. */
export interface LockOwner {
  /** Lower is older. Retries keep their age. */
  readonly age: number;
}

/**
 * Key and range locks with fair queues.
 *
 * A request returns `undefined` if it is granted immediately, and otherwise a promise. Requests are
 * reentrant and may upgrade. A request passes the waiters that are waiting for its owner. In a
 * deadlock the youngest owner's request rejects with `TXN_DEADLOCK`, so the oldest never starves;
 * the victim keeps its locks until `release`.
 *
 * Optimistic transactions lock their writes during the commit, and a serial transaction locks all
 * keys exclusively; both only if `size` is not 0.
 */
export interface Locks {
  /** Owners that hold or wait for a lock. */
  readonly size: number;
  lockKey(owner: LockOwner, key: Key, mode: LockMode): Promise<void> | undefined;
  lockSpan(owner: LockOwner, span: Span, mode: LockMode): Promise<void> | undefined;
  /** Releases the owner's locks and rejects its pending request with `reason`. Idempotent. */
  release(owner: LockOwner, reason?: unknown): void;
}
