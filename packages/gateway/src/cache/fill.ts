/** One attempt to put a response into the cache, from before its request until its last byte. */
import type { Resource } from './purge.ts';

/**
 * What the requests that waited for another request's fetch do when it ends. `'again'`: look in the
 * cache again. `'alone'`: ask the service themselves, because the response may not be shared.
 * `'failure'`: handle the service's failure.
 */
export type FillOutcome = 'again' | 'alone' | 'failure';

export class Fill {
  readonly resource: Resource;
  readonly requestedAtMs: number;
  readonly aborter: AbortController = new AbortController();
  /** Tags purged since the request. The response's own tags are not known before it arrives. */
  readonly purgedTags: Set<string> = new Set();
  /** A purge has selected its URL, so its response must not be stored. */
  isPurged = false;
  /** Undefined while other requests may wait for it. */
  outcome: FillOutcome | undefined;
  /** Called when a request starts to wait. */
  onWaiter: (() => void) | undefined;
  readonly #waiters = new Set<(outcome: FillOutcome) => void>();

  constructor(resource: Resource, requestedAtMs: number) {
    this.resource = resource;
    this.requestedAtMs = requestedAtMs;
  }

  get hasWaiters(): boolean {
    return this.#waiters.size > 0;
  }

  /** Returns a function that stops waiting. */
  wait(waiter: (outcome: FillOutcome) => void): () => void {
    this.#waiters.add(waiter);
    this.onWaiter?.();
    return () => this.#waiters.delete(waiter);
  }

  /** Releases the waiting requests. Only the first call has an effect. */
  settle(outcome: FillOutcome): void {
    if (this.outcome !== undefined) return;
    this.outcome = outcome;
    for (const waiter of this.#waiters) waiter(outcome);
    this.#waiters.clear();
  }

  purge(): void {
    this.isPurged = true;
    this.settle('again');
  }
}
