/** Connects the {@link LockTable} to promises. */
import { LockOwner, type LockRequest, type LockResult, LockTable } from './lock-table.ts';

export interface LockStatus {
  /** Attempts that have begun and are not released. */
  readonly owners: number;
  /** Locks held. */
  readonly locks: number;
  /** Requests waiting. */
  readonly waiting: number;
  /** Victims so far. */
  readonly deadlocks: number;
}

interface Waiter {
  readonly promise: Promise<void>;
  resolve(): void;
  reject(reason: unknown): void;
}

/** Called after a victim has lost its locks. Returns the error that rejects its requests. */
type OnDeadlock = (keys: string[]) => unknown;

export class Locks {
  readonly table: LockTable = new LockTable();
  owners = 0;
  deadlocks = 0;

  /** Whether no lock is held or awaited. */
  get idle(): boolean {
    return this.table.size === 0;
  }

  /** Whether a lock on the key, or on a range around it, is held or awaited. */
  isLocked(key: string): boolean {
    return this.table.isLocked(key);
  }

  /** @param age lower is older; a retry passes the age of its first attempt */
  begin(age: number, onDeadlock: OnDeadlock = () => new Error('deadlock')): LockHandle {
    this.owners += 1;
    return new LockHandle(this, age, onDeadlock);
  }

  status(): LockStatus {
    const { size, waiting } = this.table;
    return { owners: this.owners, locks: size - waiting, waiting, deadlocks: this.deadlocks };
  }
}

/**
 * The locks of one attempt. A request returns undefined if it is granted synchronously, and
 * otherwise a promise, which the caller may ignore without causing an unhandled rejection.
 *
 * An owner with several requests can become a victim between a grant and the continuation that
 * awaits it, so the caller must check that its attempt is still alive after every wait.
 */
export class LockHandle extends LockOwner {
  private readonly locks: Locks;
  private readonly onDeadlock: OnDeadlock;
  private waiters: Map<LockRequest, Waiter> | undefined;
  private ended: { reason: unknown } | undefined;

  constructor(locks: Locks, age: number, onDeadlock: OnDeadlock) {
    super(age);
    this.locks = locks;
    this.onDeadlock = onDeadlock;
  }

  shared(key: string): Promise<void> | undefined {
    return this.refusal() ?? this.follow(this.locks.table.lockKey(this, key, 'shared'));
  }

  exclusive(key: string): Promise<void> | undefined {
    return this.refusal() ?? this.follow(this.locks.table.lockKey(this, key, 'exclusive'));
  }

  /** Locks `[start, end)` in shared mode; without `end`, all keys from `start` on. */
  range(start: string, end: string | undefined): Promise<void> | undefined {
    return this.refusal() ?? this.follow(this.locks.table.lockRange(this, start, end));
  }

  /** Releases all locks, and rejects waiting and later requests with `reason`. Idempotent. */
  release(reason?: unknown): void {
    if (this.ended !== undefined) return;
    this.ended = { reason };
    this.locks.owners -= 1;
    LockHandle.wake(this.locks.table.release(this));
    for (const waiter of this.waiters?.values() ?? []) waiter.reject(this.reason());
    this.waiters = undefined;
  }

  private reason(): unknown {
    return this.ended?.reason ?? new Error('the transaction has released its locks');
  }

  private refusal(): Promise<void> | undefined {
    if (this.ended === undefined) return undefined;
    const { promise, reject } = newWaiter();
    reject(this.reason());
    return promise;
  }

  private follow({ waiting, deadlocks }: LockResult): Promise<void> | undefined {
    if (waiting === undefined) return undefined;
    this.waiters ??= new Map();
    const waiter = this.waiters.get(waiting) ?? newWaiter();
    this.waiters.set(waiting, waiter);
    this.locks.deadlocks += deadlocks.length;
    for (const { victim, keys } of deadlocks) {
      const handle = victim as LockHandle;
      handle.release(handle.onDeadlock([...keys]));
    }
    for (const { granted } of deadlocks) LockHandle.wake(granted);
    return waiter.promise;
  }

  private static wake(granted: readonly LockRequest[]): void {
    for (const request of granted) {
      const { waiters } = request.owner as LockHandle;
      waiters?.get(request)?.resolve();
      waiters?.delete(request);
    }
  }
}

function newWaiter(): Waiter {
  let settle!: Omit<Waiter, 'promise'>;
  const promise = new Promise<void>((resolve, reject) => {
    settle = { resolve, reject };
  });
  // The attempt reports the failure even if no one awaits this request.
  promise.catch(() => {});
  return { promise, ...settle };
}
