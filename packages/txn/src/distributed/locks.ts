/**
 * Orders the conflicting transactions of one process, so that they wait instead of aborting each
 * other in the store. The locks are advisory: validation alone decides what commits.
 *
 * - A transaction gets all its locks together, and holds none while it waits, so there is no
 *   deadlock. Freed locks go to the oldest waiter.
 * - A holder that needs more locks follows wound-wait (Rosenkrantz, Stearns and Lewis, 1978). If an
 *   older transaction holds one of them, it gives up its own locks and waits. If a younger one
 *   does, it takes the lock anyway, and the younger one later fails validation.
 * - A younger transaction may take a free key that a waiter also wants, while that waiter is
 *   blocked on another key. A waiter is overtaken at most `MAX_BYPASSES` times.
 */
import { orAborted } from '@ds/internal';
import { LockNames } from '@ds/kv/internal';
import type { Key, Span } from '../keys.ts';

const MAX_BYPASSES = 4;

/**
 * The locks of one transaction, kept across all its attempts. Reads take shared locks and writes
 * exclusive ones. A lock is on a key, or on a lock name (see `@ds/kv/intents`), which stands for a
 * side effect such as a delete or an index entry.
 */
export class LockRequest {
  readonly age: number;
  readonly reads: Set<Key> = new Set();
  readonly writes: Set<Key> = new Set();
  spans: Span[] = [];
  state: 'idle' | 'waiting' | 'held' = 'idle';
  bypasses = 0;
  /** When it, or a transaction ahead of it, was last decided. On the monotonic clock. */
  advancedMs: number = Number.NEGATIVE_INFINITY;
  /** The request that it waits for, and the requests that wait for it. */
  blocker: LockRequest | undefined;
  readonly waiters: Set<LockRequest> = new Set();
  wake = (): void => {};

  /** @param age lower is older */
  constructor(age: number) {
    this.age = age;
  }
}

export class Locks {
  /** The holders, and the waiters that must not be passed again. */
  readonly #entered = new Set<LockRequest>();
  readonly #withSpans = new Set<LockRequest>();
  readonly #readers = new Map<Key, Set<LockRequest>>();
  readonly #writers = new Map<Key, Set<LockRequest>>();

  /** Also extends the locks of a holder to the keys that were added to its request. */
  async acquire(request: LockRequest, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    if (request.state === 'held') {
      const isOlder = (other: LockRequest) => other.state === 'held' && other.age < request.age;
      if (!this.findConflict(request, isOlder)) return this.#enter(request);
      this.release(request);
    }
    request.state = 'waiting';
    if (this.#tryGrant(request)) return;
    const granted = new Promise<void>((resolve) => {
      request.wake = resolve;
    });
    await orAborted(granted, signal);
  }

  /** Adds a read. A holder gets the lock immediately, and later writers wait for it. */
  addRead(request: LockRequest, key: Key): void {
    request.reads.add(key);
    if (this.#entered.has(request)) add(this.#readers, key, request);
  }

  /** Releases the locks, or withdraws the request. Idempotent. */
  release(request: LockRequest): void {
    request.state = 'idle';
    request.blocker?.waiters.delete(request);
    request.blocker = undefined;
    if (!this.#entered.delete(request)) return;
    this.#withSpans.delete(request);
    for (const key of request.reads) remove(this.#readers, key, request);
    for (const key of request.writes) remove(this.#writers, key, request);
    const waiters = this.inTurn([...request.waiters]);
    request.waiters.clear();
    for (const waiter of waiters) {
      waiter.advancedMs = Math.max(waiter.advancedMs, request.advancedMs);
      if (this.#tryGrant(waiter)) waiter.wake();
    }
  }

  inTurn(waiters: LockRequest[]): LockRequest[] {
    return waiters.sort((a, b) => a.age - b.age);
  }

  #tryGrant(request: LockRequest): boolean {
    const blocker = this.findConflict(
      request,
      (other) => other.state === 'held' || other.age < request.age,
    );
    request.blocker = blocker;
    if (blocker === undefined) {
      request.state = 'held';
      this.#enter(request);
      return true;
    }
    blocker.waiters.add(request);
    if (blocker.age > request.age) request.bypasses += 1;
    if (this.mustNotBePassed(request)) this.#enter(request);
    return false;
  }

  mustNotBePassed(request: LockRequest): boolean {
    return request.bypasses > MAX_BYPASSES;
  }

  #enter(request: LockRequest): void {
    this.#entered.add(request);
    if (request.spans.length > 0) this.#withSpans.add(request);
    for (const key of request.reads) add(this.#readers, key, request);
    for (const key of request.writes) add(this.#writers, key, request);
  }

  findConflict(
    request: LockRequest,
    counts: (other: LockRequest) => boolean,
  ): LockRequest | undefined {
    const among = (
      others: Iterable<LockRequest> = [],
      conflicts = (_: LockRequest): boolean => true,
    ): LockRequest | undefined => {
      for (const other of others)
        if (other !== request && counts(other) && conflicts(other)) return other;
      return undefined;
    };
    for (const key of request.writes) {
      const found = among(this.#writers.get(key)) ?? among(this.#readers.get(key));
      if (found) return found;
    }
    for (const key of request.reads) {
      const found = among(this.#writers.get(key));
      if (found) return found;
    }
    return (
      among(this.#withSpans, (reader) => writesInto(request, reader)) ??
      among(request.spans.length > 0 ? this.#entered : [], (writer) => writesInto(writer, request))
    );
  }
}

/**
 * The latest time at which a transaction ahead of `request` finished. It follows the whole chain of
 * blockers, because the transaction that blocks `request` may itself be waiting.
 */
export function lastAdvanceMs(request: LockRequest): number {
  let latestMs = request.advancedMs;
  for (let ahead = request.blocker; ahead; ahead = ahead.blocker)
    latestMs = Math.max(latestMs, ahead.advancedMs);
  return latestMs;
}

function writesInto({ writes }: LockRequest, { spans }: LockRequest): boolean {
  for (const key of writes) if (spans.some((span) => LockNames.isIn(key, span))) return true;
  return false;
}

export function add<T>(index: Map<Key, Set<T>>, key: Key, member: T): void {
  index.set(key, (index.get(key) ?? new Set<T>()).add(member));
}

export function remove<T>(index: Map<Key, Set<T>>, key: Key, member: T): void {
  const members = index.get(key);
  if (members?.delete(member) && members.size === 0) index.delete(key);
}
