/**
 * Lets the queries of a ring's clients pass in groups, at most one group every `INTERVAL_MS`.
 *
 * Each client asks a few times a second, and each query needs a read index, which takes a round trip to
 * a majority. Queries that begin together share one. So with this gate, the traffic between the nodes
 * does not grow with the number of clients. A query that waits here is still linearizable, because its
 * read begins after it has arrived.
 */
import type { Clock } from '@ds/clock';

/** Small beside the second for which an answer is valid. */
const INTERVAL_MS = 50;

export class QueryGate {
  readonly #clock: Clock;
  #openedAtMs = Number.NEGATIVE_INFINITY;
  #next: Promise<void> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves when the caller may begin its read. */
  pass(): Promise<void> {
    if (this.#next !== undefined) return this.#next;
    const clock = this.#clock;
    const nowMs = clock.monotonic();
    const leftMs = Math.ceil(this.#openedAtMs + INTERVAL_MS - nowMs);
    this.#openedAtMs = nowMs + Math.max(0, leftMs);
    if (leftMs <= 0) return Promise.resolve();

    this.#next = new Promise((resolve) => {
      clock.setTimer(leftMs, () => {
        this.#next = undefined;
        resolve();
      });
    });
    return this.#next;
  }
}
