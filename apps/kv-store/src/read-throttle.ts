/**
 * Reads a few megabytes in a turn of the event loop, and lets others have theirs.
 *
 * Reads that came together are ready together. A thousand small ones take no time; a thousand
 * values of a megabyte would stop the node for seconds, and all be in memory at once.
 *
 * Invariant: what waits is read in the order in which it came. Cost: an addition per read.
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

  /** Calls `read`, which returns how many bytes it has read: now, or in one of the next turns. */
  add(read: () => number): void {
    if (this.#timer === undefined) this.#read(read);
    else this.#waiting.push(read);
  }

  /** Drops what waits: it is settled by whoever closes. */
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

/** Settles with what `look` returns or throws; returns how many bytes it has read. */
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
