/**
 * Lets concurrent callers share a read. They join only one that has not begun, so each of them sees
 * every write that preceded its call.
 */
import type { Clock, Timer } from '@ds/clock';

/** How long a read waits for the one before it, whose connection may have gone silent. */
const MAX_WAIT_MS = 100;

export class SharedRead {
  #last: Promise<unknown> = Promise.resolve();
  #next: Promise<void> | undefined;

  /** @param read may overlap with an earlier one that is slow */
  join(clock: Clock, read: () => Promise<void>): Promise<void> {
    if (this.#next) return this.#next;

    let timer: Timer;
    const overdue = new Promise<void>((resolve) => (timer = clock.setTimer(MAX_WAIT_MS, resolve)));
    const begin = (): Promise<void> => {
      timer.cancel();
      this.#next = undefined;
      return read();
    };
    this.#next = Promise.race([this.#last, overdue]).then(begin, begin);
    this.#last = this.#next;
    return this.#next;
  }
}
