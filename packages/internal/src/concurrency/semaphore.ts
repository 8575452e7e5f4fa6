/** Limits the total weight of concurrent tasks, and starts waiting ones in FIFO order. */

import { KeyedQueue } from './keyed-queue.ts';
import { offAbort, onAbort } from './on-abort.ts';

interface Waiter {
  readonly weight: number;
  readonly start: () => void;
}

/** The total weight of the running tasks that started since one `reset`. */
interface Usage {
  weight: number;
}

export class Semaphore {
  readonly #permits: number;
  readonly #waiting = new KeyedQueue<() => void, Waiter>();
  #usage: Usage = { weight: 0 };
  /** Tasks that have their permits, and start in a later microtask. */
  #resuming = 0;

  constructor(permits: number) {
    this.#permits = permits;
  }

  get isIdle(): boolean {
    return this.#usage.weight === 0;
  }

  get hasWaiters(): boolean {
    return this.#waiting.size > 0 || this.#resuming > 0;
  }

  /** Whether `run` would start a task of this weight synchronously. */
  hasRoom(weight: number): boolean {
    return !this.hasWaiters && this.#fits(weight);
  }

  /** `signal` cancels only the wait for a permit. A task that exceeds the limit runs alone. */
  async run<T>(task: () => Promise<T>, signal: AbortSignal | undefined, weight = 1): Promise<T> {
    signal?.throwIfAborted();
    const waits = !this.hasRoom(weight);
    const usage = waits ? await this.#permit(weight, signal) : this.#take(weight);
    if (waits) this.#resuming -= 1;
    try {
      return await task();
    } finally {
      usage.weight -= weight;
      this.#startWaiting();
    }
  }

  /** Stops counting the tasks that are running now. */
  reset(): void {
    this.#usage = { weight: 0 };
    this.#startWaiting();
  }

  #fits(weight: number): boolean {
    return this.isIdle || this.#usage.weight + weight <= this.#permits;
  }

  #take(weight: number): Usage {
    this.#usage.weight += weight;
    return this.#usage;
  }

  #startWaiting(): void {
    const waiting = this.#waiting;
    while (waiting.first && this.#fits(waiting.first.weight)) waiting.first.start();
  }

  #permit(weight: number, signal: AbortSignal | undefined): Promise<Usage> {
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        this.#waiting.delete(abort);
        reject(signal?.reason);
        this.#startWaiting();
      };
      const start = (): void => {
        this.#waiting.delete(abort);
        offAbort(signal, abort);
        this.#resuming += 1;
        resolve(this.#take(weight));
      };
      this.#waiting.push(abort, { weight, start });
      onAbort(signal, abort);
      this.#startWaiting();
    });
  }
}
