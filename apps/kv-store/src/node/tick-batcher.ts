/**
 * Batches the requests that arrive in one event-loop tick.
 *
 * Raft groups the proposals of one task into one log write and one message per follower, and its
 * reads into one ReadIndex round. But each socket's request arrives in a separate task. So under
 * load a request waits for the end of the tick; a lone request starts immediately.
 *
 * Cost: one 0 ms timer per tick.
 */
import type { Clock, Timer } from '@ds/clock';
import { captureTraceScope, type TraceScope } from '@ds/internal';

function inScope(scope: TraceScope, start: () => void): () => void {
  return () => scope.runInAsyncScope(start);
}

export class TickBatcher {
  readonly #clock: Clock;
  #waiting: (() => void)[] = [];
  #timer: Timer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `start` immediately if it is the only request, and otherwise at the end of the tick. */
  add(start: () => void, isAlone: boolean): void {
    if (isAlone && this.#timer === undefined) {
      start();
      return;
    }
    // The timer has the trace of the tick's first request.
    const scope = captureTraceScope();
    this.#waiting.push(scope ? inScope(scope, start) : start);
    this.#timer ??= this.#clock.setTimer(0, () => this.#startAll());
  }

  /** Drops deferred requests; the caller settles their operations. */
  close(): void {
    this.#timer?.cancel();
    this.#waiting = [];
  }

  #startAll(): void {
    this.#timer = undefined;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const start of waiting) start();
  }
}
