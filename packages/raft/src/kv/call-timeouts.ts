/**
 * Applies one timeout to many calls. Calls that start close together share an `AbortSignal`,
 * because creating one costs about as much as a write.
 *
 * Invariant: a call times out after 1 to 1.05 times `timeoutMs`. No timer runs while idle.
 */
import type { Clock } from '@ds/clock';
import { DeadlineTimer } from '@ds/internal';

export interface SharedTimeout {
  readonly signal: AbortSignal;
}

interface Group extends SharedTimeout {
  readonly controller: AbortController;
  readonly deadlineMs: number;
  calls: number;
}

export class CallTimeouts {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #timer: DeadlineTimer;
  /** The groups that have calls, oldest first. */
  readonly #active = new Set<Group>();
  #latest: Group | undefined;

  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#timer = new DeadlineTimer(clock, (nowMs) => this.#expire(nowMs), 'replies');
  }

  /** Each result must be passed to `end`. */
  start(): SharedTimeout {
    const earliestMs = this.#clock.monotonic() + this.#timeoutMs;
    let group = this.#latest;
    if (group === undefined || group.deadlineMs < earliestMs) {
      const controller = new AbortController();
      const deadlineMs = earliestMs + this.#timeoutMs / 20;
      group = this.#latest = { controller, signal: controller.signal, deadlineMs, calls: 0 };
    }
    if (group.calls++ === 0) {
      this.#active.add(group);
      this.#timer.set(group.deadlineMs);
    }
    return group;
  }

  end(timeout: SharedTimeout): void {
    const group = timeout as Group;
    if (--group.calls > 0) return;
    this.#active.delete(group);
    if (this.#active.size === 0) this.#timer.cancel();
  }

  /** Aborts the calls in progress. */
  close(reason: unknown): void {
    this.#timer.cancel();
    for (const { controller } of this.#active) controller.abort(reason);
  }

  #expire(nowMs: number): number {
    for (const group of this.#active) {
      if (group.deadlineMs > nowMs) return group.deadlineMs;
      this.#active.delete(group);
      const message = `no quorum responded within ${this.#timeoutMs} ms`;
      group.controller.abort(new DOMException(message, 'TimeoutError'));
    }
    return Number.POSITIVE_INFINITY;
  }
}
