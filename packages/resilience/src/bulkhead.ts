/**
 * Bulkhead: limits concurrent operations, so that a slow service cannot exhaust its caller's memory
 * and connections.
 *
 * Invariants: at most `maxConcurrent` operations run, and at most `maxQueue` wait in FIFO order. A
 * cancelled caller leaves the queue immediately. An operation holds its slot until it settles, even
 * if its caller has timed out. Cost: O(1).
 */
import {
  checkOperation,
  checkOptions,
  type Fields,
  integer,
  LinkedQueue,
  offAbort,
  onAbort,
  required,
  signal as signalKind,
} from '@ds/internal';
import { ResilienceError } from './errors.ts';
import { markQueueTimeout } from './queue-timeout.ts';

/** The options of `new Bulkhead`. */
export interface BulkheadOptions {
  /** Maximum number of concurrent operations. */
  readonly maxConcurrent: number;
  /** Maximum number of operations waiting for a slot. @default 0 */
  readonly maxQueue?: number | undefined;
}

const FIELDS: Fields<BulkheadOptions> = {
  maxConcurrent: required(integer(1)),
  maxQueue: integer(0),
};

/**
 * Limits concurrent operations, so that a slow service cannot use up all of a caller's resources.
 *
 * @example
 * ```ts
 * const bulkhead = new Bulkhead({ maxConcurrent: 20, maxQueue: 100 });
 * const rows = await bulkhead.run(() => query());
 * ```
 */
export class Bulkhead {
  readonly #maxConcurrent: number;
  readonly #maxQueue: number;
  /** A `Set` would do, but V8 finds its first entry in O(n) after deletions. */
  readonly #waiting = new LinkedQueue<() => void>();
  #running = 0;

  constructor(options: BulkheadOptions) {
    const { maxConcurrent, maxQueue = 0 } = checkOptions('Bulkhead', options, FIELDS);
    this.#maxConcurrent = maxConcurrent;
    this.#maxQueue = maxQueue;
  }

  /** Returns the number of running and of queued operations. */
  status(): { readonly running: number; readonly waiting: number } {
    return { running: this.#running, waiting: this.#waiting.length };
  }

  /**
   * Runs `operation` once a slot is free.
   * @param options `signal` cancels the wait for a slot, but not a running operation
   * @throws {ResilienceError} `RESILIENCE_FULL` if all slots and the queue are full
   */
  async run<T>(
    operation: () => T | PromiseLike<T>,
    options: {
      /** Cancels the wait for a slot, but not a running operation. */
      readonly signal?: AbortSignal | undefined;
    } = {},
  ): Promise<T> {
    checkOperation('Bulkhead.run: the operation', operation);
    const { signal } = checkOptions('Bulkhead.run', options, { signal: signalKind });
    signal?.throwIfAborted();
    if (this.#running < this.#maxConcurrent) this.#running += 1;
    else await this.#acquire(signal);
    try {
      return await operation();
    } finally {
      this.#release();
    }
  }

  /** Resolves when a finishing operation hands its slot to this caller. */
  #acquire(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#waiting.length >= this.#maxQueue) {
        const running = `${this.#maxConcurrent} operations are running and ${this.#maxQueue} are queued`;
        throw new ResilienceError('RESILIENCE_FULL', `the bulkhead is full: ${running}`);
      }
      const enter = (): void => {
        offAbort(signal, giveUp);
        resolve();
      };
      const giveUp = (): void => {
        this.#waiting.remove(link);
        markQueueTimeout(signal?.reason);
        reject(signal?.reason);
      };
      const link = this.#waiting.push(enter);
      onAbort(signal, giveUp);
    });
  }

  #release(): void {
    const enter = this.#waiting.shift();
    if (enter) enter();
    else this.#running -= 1;
  }
}
