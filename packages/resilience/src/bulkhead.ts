/**
 * Bounds how much of one thing is under way at once, so that a slow service cannot take all memory
 * and connections of those who call it.
 *
 * Invariants: at most `maxConcurrent` operations run and at most `maxQueue` wait, first come first
 * served. Whoever gives up waiting leaves the queue at once. An operation holds its place until it
 * has ended, and not only until its caller has lost patience. Cost: O(1).
 */
import {
  checkOperation,
  checkOptions,
  type Fields,
  integer,
  offAbort,
  onAbort,
  required,
  signal as signalKind,
} from '@ds/internal';
import { ResilienceError } from './errors.ts';

export interface BulkheadOptions {
  /** At most this many at once. */
  readonly maxConcurrent: number;
  /** At most this many more wait for a place. @default 0 */
  readonly maxQueue?: number | undefined;
}

const FIELDS: Fields<BulkheadOptions> = {
  maxConcurrent: required(integer(1)),
  maxQueue: integer(0),
};

export class Bulkhead {
  readonly #maxConcurrent: number;
  readonly #maxQueue: number;
  /** In the order of arrival, which a `Set` keeps. */
  readonly #queue = new Set<() => void>();
  #running = 0;

  constructor(options: BulkheadOptions) {
    const { maxConcurrent, maxQueue = 0 } = checkOptions('Bulkhead', options, FIELDS);
    this.#maxConcurrent = maxConcurrent;
    this.#maxQueue = maxQueue;
  }

  status(): { readonly running: number; readonly waiting: number } {
    return { running: this.#running, waiting: this.#queue.size };
  }

  /**
   * Does `operation` as soon as there is a place.
   * @param options `signal` gives up waiting; the operation itself has to heed it
   * @throws {ResilienceError} `RESILIENCE_FULL` when the queue is full, too
   */
  async run<T>(
    operation: () => T | PromiseLike<T>,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<T> {
    checkOperation('Bulkhead.run: the operation', operation);
    const { signal } = checkOptions('Bulkhead.run', options, { signal: signalKind });
    signal?.throwIfAborted();
    if (this.#running < this.#maxConcurrent) this.#running += 1;
    else await this.#place(signal);
    try {
      return await operation();
    } finally {
      this.#leave();
    }
  }

  /** Resolves with a place taken over from whoever has left. */
  #place(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#queue.size >= this.#maxQueue) {
        const running = `${this.#maxConcurrent} are under way, and ${this.#maxQueue} wait`;
        throw new ResilienceError('RESILIENCE_FULL', `there is no place: ${running}`);
      }
      const enter = (): void => {
        offAbort(signal, giveUp);
        resolve();
      };
      const giveUp = (): void => {
        this.#queue.delete(enter);
        reject(signal?.reason);
      };
      this.#queue.add(enter);
      onAbort(signal, giveUp);
    });
  }

  #leave(): void {
    const [next] = this.#queue;
    if (!next) {
      this.#running -= 1;
      return;
    }
    this.#queue.delete(next);
    next();
  }
}
