/** Limits the number of concurrent tasks, and starts waiting ones in FIFO order. */
import { offAbort, onAbort } from '@ds/internal';
import { KeyedQueue } from './keyed-queue.ts';

export class Semaphore {
  readonly #permits: number;
  readonly #waiting = new KeyedQueue<() => void, () => void>();
  #running = 0;

  constructor(permits: number) {
    this.#permits = permits;
  }

  get isIdle(): boolean {
    return this.#running === 0;
  }

  /** `signal` cancels only the wait for a permit. */
  async run<T>(task: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    signal?.throwIfAborted();
    if (this.#running < this.#permits) this.#running += 1;
    else await this.#permit(signal);
    try {
      return await task();
    } finally {
      const next = this.#waiting.first;
      if (next) next();
      else this.#running -= 1;
    }
  }

  #permit(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        this.#waiting.delete(abort);
        reject(signal?.reason);
      };
      this.#waiting.push(abort, () => {
        this.#waiting.delete(abort);
        offAbort(signal, abort);
        resolve();
      });
      onAbort(signal, abort);
    });
  }
}
