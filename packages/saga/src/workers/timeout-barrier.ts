/**
 * Holds back the timeouts of waits for signals until the workers have applied the requests of
 * transactions (requests.ts).
 *
 * A direct signal is in its saga's inbox when the call resolves. One that a transaction has committed
 * is still on its way there, so an empty inbox does not show that nobody has signalled in time.
 *
 * 1. A saga whose deadline has passed calls `hold`.
 * 2. The request reader catches up, and returns a *watermark*: every request that was committed
 *    before that time has been applied. All the sagas that are held share one such round.
 * 3. They are released, and read their inboxes again.
 *
 * Invariant: a wait times out only on a read of its inbox that began when the watermark had passed
 * its deadline (run/inbox-view.ts).
 *
 * Cost: nothing until a wait for a signal is overdue.
 */
import type { Clock } from '@ds/clock';

/** What the barrier needs of the request reader. */
export interface RequestProgress {
  /** Resolves with a watermark no earlier than the call, or with undefined if it was closed. */
  catchUp(): Promise<number | undefined>;
}

export class TimeoutBarrier {
  readonly #clock: Clock;
  readonly #release: (ids: ReadonlySet<string>) => void;
  #held = new Set<string>();
  #watermarkMs = 0;
  /** Undefined while the worker is opening, or is replacing its definitions. */
  #reader: RequestProgress | undefined;
  #isCatchingUp = false;

  /** @param release continues sagas, which may call `hold` again if their deadline is later */
  constructor(clock: Clock, release: (ids: ReadonlySet<string>) => void) {
    this.#clock = clock;
    this.#release = release;
  }

  /** The number of sagas that are held. */
  get size(): number {
    return this.#held.size;
  }

  get watermarkMs(): number {
    // After the clock was set back, the watermark would cover commits that are still to come.
    if (this.#watermarkMs > this.#clock.now()) this.#watermarkMs = 0;
    return this.#watermarkMs;
  }

  attach(reader: RequestProgress): void {
    this.#reader = reader;
    void this.#catchUp();
  }

  hold(id: string): void {
    this.#held.add(id);
    void this.#catchUp();
  }

  async #catchUp(): Promise<void> {
    if (this.#isCatchingUp) return;
    this.#isCatchingUp = true;
    while (this.#reader && this.#held.size > 0) {
      const reader: RequestProgress = this.#reader;
      const watermarkMs = await reader.catchUp();
      if (watermarkMs !== undefined) this.#advanceTo(watermarkMs);
      else if (this.#reader === reader) this.#reader = undefined;
    }
    this.#isCatchingUp = false;
  }

  #advanceTo(watermarkMs: number): void {
    const released = this.#held;
    this.#held = new Set();
    this.#watermarkMs = watermarkMs;
    this.#release(released);
  }
}
