/**
 * A semaphore that keeps one connection of a pool free for short queries.
 *
 * A `with` callback may call the journal, which needs a second connection. If such callbacks held
 * all connections, they would deadlock. Long-lived holders therefore acquire a permit first, and
 * there is one permit fewer than connections.
 *
 * A nested `with` needs two permits and can still deadlock. Waiters are rejected when no permit has
 * been released for 30 s.
 */
import type { Clock, Timer } from '@ds/clock';
import { JournalError } from '../errors.ts';
import type { PostgresPool } from './client.ts';

const DEADLOCK_TIMEOUT_MS = 30_000;
/** The default pool size of `pg`. */
const DEFAULT_CLIENTS = 10;

interface Waiter {
  readonly resolve: () => void;
  readonly reject: (error: JournalError) => void;
}

/** Several journals may share a pool. */
const byPool = new WeakMap<object, PoolSemaphore>();

export function semaphoreOf(pool: PostgresPool, clock: Clock): PoolSemaphore {
  let semaphore = byPool.get(pool);
  if (semaphore === undefined) {
    const { options } = pool as { options?: { readonly max?: number } };
    semaphore = new PoolSemaphore((options?.max ?? DEFAULT_CLIENTS) - 1, clock);
    byPool.set(pool, semaphore);
  }
  return semaphore;
}

export class PoolSemaphore {
  readonly #clock: Clock;
  #free: number;
  #waiting: Waiter[] = [];
  /** Set while there are waiters. */
  #deadlockTimer: Timer | undefined;

  constructor(count: number, clock: Clock) {
    this.#free = count;
    this.#clock = clock;
  }

  /** Resolves to a function that releases the permit. Call it exactly once. */
  async acquire(): Promise<() => void> {
    if (this.#free > 0) this.#free -= 1;
    else {
      await new Promise<void>((resolve, reject) => {
        this.#waiting.push({ resolve, reject });
        this.#deadlockTimer ??= this.#startDeadlockTimer();
      });
    }
    return () => this.#release();
  }

  /** Like `acquire`, but returns undefined if no permit is free. */
  tryAcquire(): (() => void) | undefined {
    if (this.#free === 0) return undefined;
    this.#free -= 1;
    return () => this.#release();
  }

  #release(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#free += 1;
    else next.resolve();
    this.#deadlockTimer?.cancel();
    this.#deadlockTimer = this.#waiting.length === 0 ? undefined : this.#startDeadlockTimer();
  }

  #startDeadlockTimer(): Timer {
    return this.#clock.setTimer(DEADLOCK_TIMEOUT_MS, () => {
      const waiting = this.#waiting;
      this.#waiting = [];
      this.#deadlockTimer = undefined;
      for (const { reject } of waiting) reject(deadlocked());
    });
  }
}

function deadlocked(): JournalError {
  const message =
    'all connections of the pool are held by `with` callbacks, and none has finished ' +
    `for ${DEADLOCK_TIMEOUT_MS / 1_000} s, so nothing has changed; do not nest one in another`;
  return new JournalError('JOURNAL_FAILED', message);
}
