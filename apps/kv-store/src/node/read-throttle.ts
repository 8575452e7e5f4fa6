/**
 * Limits the bytes read per event-loop tick.
 *
 * Reads that share a ReadIndex round become ready together. A thousand 1 MB values would block the
 * event loop for seconds and all be in memory simultaneously.
 *
 * Invariant: deferred reads run in FIFO order. Cost: one addition per read.
 */
import type { Clock, Timer } from '@ds/clock';
import type { Operation } from './deadlines.ts';
import { translate } from './error-translation.ts';

/** Takes a few milliseconds to read. */
const BYTES_PER_TICK = 4 * 1024 * 1024;

export class ReadThrottle {
  readonly #clock: Clock;
  #bytesRead = 0;
  #waiting: (() => number)[] = [];
  #timer: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs `read` now or in a later tick. `read` returns the number of bytes that it read. */
  add(read: () => number): void {
    if (this.#timer === undefined) this.#read(read);
    else this.#waiting.push(read);
  }

  /** Drops deferred reads; the caller settles their operations. */
  close(): void {
    this.#timer?.cancel();
    this.#waiting = [];
  }

  #read(read: () => number): void {
    this.#bytesRead += read();
    if (this.#bytesRead < BYTES_PER_TICK) return;
    this.#timer = this.#clock.setTimer(0, () => {
      this.#timer = undefined;
      this.#bytesRead = 0;
      const waiting = this.#waiting;
      this.#waiting = [];
      for (const next of waiting) this.add(next);
    });
  }
}

/** Settles `operation` with the outcome of `look`, and returns the number of bytes read. */
export function settleWith<T>(
  operation: Operation<T>,
  look: () => T,
  bytesOf: (result: T) => number,
): number {
  if (operation.done) return 0;
  try {
    const result = look();
    operation.resolve(result);
    return bytesOf(result);
  } catch (error) {
    operation.reject(translate(error));
    return 0;
  }
}
