/** Connects the {@link LockTable} to promises and errors. */
import { type Key, keyError, type Span } from '../keys.ts';
import type { LockOwner as Attempt, LockMode, Locks } from '../local/concurrency-control.ts';
import { LockOwner, type LockRequest, type LockResult, LockTable } from './two-phase-locking.ts';

interface Waiter {
  readonly promise: Promise<void>;
  resolve(): void;
  reject(reason: unknown): void;
}

class Owner extends LockOwner {
  waiters: Map<LockRequest, Waiter> | undefined;
  /** Set on a victim, which has lost its locks and must get no others. */
  deadlock: Error | undefined;
}

export class LockWaits implements Locks {
  private readonly table = new LockTable();
  private readonly owners = new Map<Attempt, Owner>();

  get size(): number {
    return this.owners.size;
  }

  lockKey(attempt: Attempt, key: Key, mode: LockMode): Promise<void> | undefined {
    const owner = this.ownerOf(attempt);
    if (owner.deadlock !== undefined) return Promise.reject(owner.deadlock);
    return this.follow(owner, this.table.lockKey(owner, key, mode));
  }

  lockSpan(attempt: Attempt, { lower, upper }: Span, mode: LockMode): Promise<void> | undefined {
    const owner = this.ownerOf(attempt);
    if (owner.deadlock !== undefined) return Promise.reject(owner.deadlock);
    return this.follow(owner, this.table.lockRange(owner, lower, upper, mode));
  }

  release(attempt: Attempt, reason?: unknown): void {
    const owner = this.owners.get(attempt);
    if (owner === undefined) return;
    this.owners.delete(attempt);
    wake(this.table.release(owner));
    rejectWaiters(owner, reason);
  }

  private ownerOf(attempt: Attempt): Owner {
    return this.owners.getOrInsertComputed(attempt, () => new Owner(attempt.age));
  }

  private follow(owner: Owner, { waiting, deadlocks }: LockResult): Promise<void> | undefined {
    if (waiting === undefined) return undefined;
    owner.waiters ??= new Map();
    const waiter = owner.waiters.getOrInsertComputed(waiting, newWaiter);
    for (const { victim, keys } of deadlocks) {
      const error = keyError('TXN_DEADLOCK', 'the transaction was aborted to end a deadlock', keys);
      (victim as Owner).deadlock = error;
      rejectWaiters(victim as Owner, error);
    }
    for (const { granted } of deadlocks) wake(granted);
    return waiter.promise;
  }
}

function wake(granted: readonly LockRequest[]): void {
  for (const request of granted) {
    const { waiters } = request.owner as Owner;
    waiters?.get(request)?.resolve();
    waiters?.delete(request);
  }
}

function rejectWaiters(owner: Owner, reason: unknown): void {
  for (const waiter of owner.waiters?.values() ?? []) waiter.reject(reason);
  owner.waiters = undefined;
}

function newWaiter(): Waiter {
  let settle!: Omit<Waiter, 'promise'>;
  const promise = new Promise<void>((resolve, reject) => {
    settle = { resolve, reject };
  });
  return { promise, ...settle };
}
