/** What the commit path needs from the conflict graph and from the lock table. */
import type { Key, Span } from '../keys.ts';

/** What a transaction read and wrote. Not modified after the commit, so it may be retained. */
export interface Footprint {
  /** Its reads saw exactly the commits with a sequence number up to this one. */
  readonly snapshot: number;
  /** Keys read from the snapshot, present or absent. Reads of its own writes are not listed. */
  readonly reads: ReadonlyMap<Key, unknown>;
  readonly spans: readonly Span[];
  /** Keys put or deleted. */
  readonly writes: ReadonlyMap<Key, unknown>;
}

/**
 * The dependencies between committed transactions.
 *
 * First committer wins is checked before `admit`. Serial and locking transactions arrive with
 * `snapshot = sequence - 1`, and so do weaker levels, with no reads; neither can close a cycle. A
 * commit that overlaps no other transaction is not passed to the graph.
 */
export interface Certifier {
  readonly size: number;
  /**
   * Adds a transaction, possibly read-only, unless it would close a cycle.
   * @param sequence its commit number: increasing, with gaps
   * @returns the keys on the cycle, in which case nothing was added
   */
  admit(footprint: Footprint, sequence: number): Key[] | undefined;
  /**
   * Drops the transactions that can join no cycle. Called whenever a transaction ends.
   * @param horizon no later footprint has a lower `snapshot`
   */
  prune(horizon: number): void;
}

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
