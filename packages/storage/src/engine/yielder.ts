/**
 * Lets the rest of the program run after the thread was held for some milliseconds.
 *
 * A promise that has resolved already is awaited within the same turn of the event loop. So a loop
 * of awaited writes, or over a long range, would keep every timer and every request waiting until
 * its end. Code that does such work calls {@link Yielder.due} after each piece of it, and awaits the
 * result.
 *
 * Cost: a subtraction; every 16th time a look at the clock, and every 5 ms a turn of the event
 * loop.
 */
import type { Clock } from '@ds/clock';

/** What is needed of a clock to give way by it. */
export type YielderClock = Pick<Clock, 'monotonic' | 'setTimer'>;

const HELD_MS = 5;
const PIECES_PER_LOOK = 16;

export class Yielder {
  readonly #clock: YielderClock | undefined;
  #pieces = PIECES_PER_LOOK;
  #lastTurnMs = Number.NEGATIVE_INFINITY;
  #turn: Promise<void> | undefined;

  /** Without a clock it never pauses: a simulator decides itself when others run. */
  constructor(clock: YielderClock | undefined) {
    this.#clock = clock;
  }

  /** A promise to await when it is time to let others run; else `undefined`. */
  due(pieces = 1): Promise<void> | undefined {
    this.#pieces -= pieces;
    return this.#pieces > 0 ? undefined : this.#look();
  }

  /** The pause that somebody is waiting for at the moment. */
  get turn(): Promise<void> | undefined {
    return this.#turn;
  }

  #look(): Promise<void> | undefined {
    const clock = this.#clock;
    this.#pieces = clock === undefined ? Number.POSITIVE_INFINITY : PIECES_PER_LOOK;
    if (clock === undefined || clock.monotonic() - this.#lastTurnMs < HELD_MS) return undefined;
    this.#turn ??= new Promise((resolve) => {
      clock.setTimer(0, () => {
        this.#turn = undefined;
        this.#lastTurnMs = clock.monotonic();
        resolve();
      });
    });
    return this.#turn;
  }
}

/** What `for await` takes from a range: the same entries, giving way between them. */
export class YieldingIterator<T> implements AsyncIterableIterator<T> {
  readonly #entries: Iterator<T>;
  readonly #pace: Yielder;

  constructor(entries: Iterator<T>, pace: Yielder) {
    this.#entries = entries;
    this.#pace = pace;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<T>> {
    const turn = this.#pace.due();
    if (turn !== undefined) await turn;
    return this.#entries.next();
  }

  async return(): Promise<IteratorResult<T>> {
    return this.#entries.return?.() ?? { done: true, value: undefined };
  }
}
