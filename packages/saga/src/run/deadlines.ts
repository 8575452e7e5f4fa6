/**
 * The timeouts of all running steps of a worker, on one timer. Nearly every step ends long before its
 * timeout, and a timer for each would cost more than a quick step does.
 *
 * The timer tracks the earliest deadline. If that is cancelled, the timer fires anyway and is
 * rearmed. With no deadlines there is no timer, so the process can exit. Cost: O(1) to set or
 * cancel, O(n) when the timer fires.
 */

import type { Clock, Timer } from '@ds/clock';
import { DeadlineTimer, InFlightMap } from '@ds/internal';

class Deadline implements Timer {
  readonly atMs: number;
  readonly fire: () => void;
  readonly #owner: Deadlines;

  constructor(owner: Deadlines, atMs: number, fire: () => void) {
    this.#owner = owner;
    this.atMs = atMs;
    this.fire = fire;
  }

  cancel(): void {
    this.#owner.remove(this);
  }
}

export class Deadlines {
  readonly #clock: Clock;
  readonly #pending = new InFlightMap<Deadline, Deadline>();
  readonly #timer: DeadlineTimer;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#timer = new DeadlineTimer(clock, (nowMs) => this.#expire(nowMs));
  }

  set(delayMs: number, fire: () => void): Timer {
    const deadline = new Deadline(this, this.#clock.monotonic() + delayMs, fire);
    this.#pending.set(deadline, deadline);
    this.#timer.set(deadline.atMs);
    return deadline;
  }

  remove(deadline: Deadline): void {
    this.#pending.delete(deadline);
    if (this.#pending.size === 0) this.#timer.cancel();
  }

  #expire(nowMs: number): number {
    let nextMs = Number.POSITIVE_INFINITY;
    const due: Deadline[] = [];
    for (const deadline of this.#pending.values()) {
      if (deadline.atMs <= nowMs) due.push(deadline);
      else nextMs = Math.min(nextMs, deadline.atMs);
    }
    // Armed before the callbacks run, because they may cancel the remaining deadlines or throw.
    this.#timer.set(nextMs);
    for (const deadline of due) {
      // An earlier callback may have cancelled it.
      if (!this.#pending.get(deadline)) continue;
      this.#pending.delete(deadline);
      deadline.fire();
    }
    if (this.#pending.size === 0) this.#timer.cancel();
    // The timer is already set, so it needs no further time from here.
    return Number.POSITIVE_INFINITY;
  }
}
