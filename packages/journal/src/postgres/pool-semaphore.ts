/**
 * Keeps one connection of a pool, the *spare*, free of the user's code.
 *
 * A `with` callback may call the journal, which needs a second connection. If such callbacks held
 * all connections, they would deadlock, and stop every heartbeat. Long-lived holders therefore acquire
 * a permit first, and there is one permit fewer than connections.
 *
 * The rule: only the user's code waits for the user's code. The journal's own transactions take a
 * permit if one is free, and otherwise borrow the spare, one at a time (own-transactions.ts).
 *
 * A nested `with` needs two permits and can still deadlock. Waiters are rejected when no permit has
 * been released for 30 s.
 */
import type { Clock, Timer } from '@ds/clock';
import { offAbort, onAbort } from '@ds/internal';
import { sizeOf } from '@ds/internal/postgres';
import { JournalError } from '../errors.ts';
import type { PostgresPool } from './client.ts';

const DEADLOCK_TIMEOUT_MS = 30_000;

/** The right to use one connection. */
export interface Permit {
  readonly isSpare: boolean;
  /** Call it exactly once. */
  release(): void;
}

interface Waiter {
  /** `slow` is an own transaction that must not borrow the spare. */
  readonly kind: 'user' | 'own' | 'slow';
  /** When it has waited for its journal's `timeoutMs`. */
  readonly overdueAtMs: number;
  readonly resolve: (permit: Permit) => void;
  readonly reject: (error: unknown) => void;
}

/** Several journals may share a pool. */
const byPool = new WeakMap<object, PoolSemaphore>();

export function semaphoreOf(pool: PostgresPool, clock: Clock): PoolSemaphore {
  return byPool.getOrInsertComputed(pool, () => new PoolSemaphore(sizeOf(pool), clock));
}

export class PoolSemaphore {
  readonly #clock: Clock;
  readonly #poolSize: number;
  #free: number;
  /** The number of permits that the user's code holds. */
  #heldByUsers = 0;
  #isSpareBorrowed = false;
  #waiting: Waiter[] = [];
  /** Set while there are waiters. */
  #deadlockTimer: Timer | undefined;
  #unansweredInARow = 0;

  constructor(poolSize: number, clock: Clock) {
    this.#poolSize = poolSize;
    this.#free = poolSize - 1;
    this.#clock = clock;
  }

  /** Waits in line for a permit to run the user's code. An abort leaves the line. */
  async acquire(timeoutMs: number, signal?: AbortSignal): Promise<Permit> {
    signal?.throwIfAborted();
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        this.#waiting.splice(this.#waiting.indexOf(waiter), 1);
        reject(signal!.reason);
        this.#dispatch();
      };
      const settling =
        <T>(settle: (value: T) => void) =>
        (value: T): void => {
          offAbort(signal, leave);
          settle(value);
        };
      const waiter: Waiter = {
        kind: 'user',
        overdueAtMs: this.#clock.monotonic() + timeoutMs,
        resolve: settling(resolve),
        reject: settling(reject),
      };

      onAbort(signal, leave);
      this.#waiting.push(waiter);
      this.#dispatch();
    });
  }

  /** For an own transaction: a permit or the spare, whichever is available first. */
  acquireOrBorrow(timeoutMs: number): Promise<Permit> {
    const overdueAtMs = this.#clock.monotonic() + timeoutMs;
    return new Promise((resolve, reject) => {
      this.#waiting.push({ kind: 'own', overdueAtMs, resolve, reject });
      this.#dispatch();
    });
  }

  /** For an own transaction that was too slow for the spare: the next permit that is released. */
  acquireNext(timeoutMs: number): Promise<Permit> {
    const overdueAtMs = this.#clock.monotonic() + timeoutMs;
    return new Promise((resolve, reject) => {
      this.#waiting.unshift({ kind: 'slow', overdueAtMs, resolve, reject });
      this.#dispatch();
    });
  }

  /** Returns a function that releases a permit, or undefined if none is free. */
  tryAcquire(): (() => void) | undefined {
    return this.#free === 0 ? undefined : this.#take(false).release;
  }

  /**
   * The line has no timeout, because a long one at a healthy server is no fault. But at a silent
   * server, each permit would let only one waiter fail per timeout. So the overdue waiters are rejected
   * once more writes in a row could not begin than the pool has connections. Fewer prove nothing: a
   * firewall may have dropped just the connections that were open.
   * @param silence is given if a write has got no answer at all, and creates the error for a waiter
   */
  noteOutcome(silence: (() => JournalError) | undefined): void {
    this.#unansweredInARow = silence === undefined ? 0 : this.#unansweredInARow + 1;
    if (silence === undefined || this.#unansweredInARow <= this.#poolSize) return;
    const nowMs = this.#clock.monotonic();
    const overdue = this.#waiting.filter(({ overdueAtMs }) => overdueAtMs <= nowMs);
    this.#waiting = this.#waiting.filter(({ overdueAtMs }) => overdueAtMs > nowMs);
    for (const { reject } of overdue) reject(silence());
    this.#dispatch();
  }

  /** Hands out what is free. */
  #dispatch(): void {
    while (this.#free > 0 && this.#waiting.length > 0) {
      const { kind, resolve } = this.#waiting.shift()!;
      resolve(this.#take(kind === 'user'));
    }

    // Behind other own transactions the wait is short, or they all wait for the same lock.
    const mayLend = !this.#isSpareBorrowed && this.#heldByUsers > 0;
    const at = mayLend ? this.#waiting.findIndex(({ kind }) => kind === 'own') : -1;
    if (at >= 0) this.#waiting.splice(at, 1)[0]!.resolve(this.#lendSpare());

    if (this.#waiting.length > 0) this.#deadlockTimer ??= this.#startDeadlockTimer();
    else this.#stopDeadlockTimer();
  }

  #take(isForUser: boolean): Permit {
    this.#free -= 1;
    if (isForUser) this.#heldByUsers += 1;
    const release = (): void => {
      this.#free += 1;
      if (isForUser) this.#heldByUsers -= 1;
      this.#stopDeadlockTimer();
      this.#dispatch();
    };
    return { isSpare: false, release };
  }

  #lendSpare(): Permit {
    this.#isSpareBorrowed = true;
    const release = (): void => {
      this.#isSpareBorrowed = false;
      this.#dispatch();
    };
    return { isSpare: true, release };
  }

  #startDeadlockTimer(): Timer {
    return this.#clock.setTimer(DEADLOCK_TIMEOUT_MS, () => {
      // Those that wait for the spare are not part of the deadlock.
      const isStuck = ({ kind }: Waiter): boolean => kind !== 'own' || !this.#isSpareBorrowed;
      const stuck = this.#waiting.filter(isStuck);
      this.#waiting = this.#waiting.filter((waiter) => !isStuck(waiter));
      this.#deadlockTimer = undefined;
      for (const { reject } of stuck) reject(deadlocked());
    });
  }

  #stopDeadlockTimer(): void {
    this.#deadlockTimer?.cancel();
    this.#deadlockTimer = undefined;
  }
}

/** Runs `work` once the permit is granted, and releases that afterwards. */
export async function holding<T>(
  granted: Promise<Permit>,
  work: (permit: Permit) => Promise<T>,
): Promise<T> {
  const permit = await granted;
  try {
    return await work(permit);
  } finally {
    permit.release();
  }
}

function deadlocked(): JournalError {
  const message =
    'all connections of the pool are held by `with` callbacks, and none has finished ' +
    `for ${DEADLOCK_TIMEOUT_MS / 1_000} s, so nothing has changed; do not nest one in another`;
  return new JournalError('JOURNAL_FAILED', message);
}
