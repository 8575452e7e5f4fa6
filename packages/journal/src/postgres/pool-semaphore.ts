/**
 * Keeps one client of a pool free for whoever needs it for a moment.
 *
 * What runs in `with` may ask the journal for something else, and that takes a second client. If
 * all clients were held by those who wait for a second one, they would wait for ever. So whoever
 * holds a client for long takes a turn first, and there are fewer turns than clients.
 *
 * A `with` that begins another `with` takes two turns, and so can still wait for itself. That is
 * refused when nobody has ended a turn for half a minute.
 */
import type { Clock, Timer } from '@ds/clock';
import { JournalError } from '../errors.ts';
import type { PostgresPool } from './client.ts';

const DEADLOCK_TIMEOUT_MS = 30_000;
/** What `pg` opens when nobody says how many. */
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
  /** Runs while somebody waits. */
  #deadlockTimer: Timer | undefined;

  constructor(count: number, clock: Clock) {
    this.#free = count;
    this.#clock = clock;
  }

  /** Resolves to a function that ends the turn; call it once. */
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
    'all clients of the pool are held by functions that were given as `with`, and none has ended ' +
    `for ${DEADLOCK_TIMEOUT_MS / 1_000} s, so nothing has changed; begin no second one within the first`;
  return new JournalError('JOURNAL_FAILED', message);
}
