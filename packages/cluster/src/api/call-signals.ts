/**
 * Combines callers' signals with a long-lived one, for the duration of a call.
 *
 * `eitherSignal` leaves its clean-up to the garbage collector, whose weak tables grow with the calls
 * between two collections and stay that large. A call knows when it ends, and retains nothing.
 */
import { offAbort, onAbort } from '@ds/internal';

interface Link {
  readonly signal: AbortSignal;
  readonly abort: () => void;
  calls: number;
}

export class CallSignals {
  readonly #lifetime: AbortSignal;
  /** Concurrent calls with one signal share a link, because creating a signal is costly. */
  readonly #links = new Map<AbortSignal, Link>();

  constructor(lifetime: AbortSignal) {
    this.#lifetime = lifetime;
  }

  /** Runs `call` with a signal that aborts with `given` or the lifetime, until the call settles. */
  run<T>(given: AbortSignal | undefined, call: (signal: AbortSignal) => Promise<T>): Promise<T> {
    if (given?.aborted) return call(given);
    if (given === undefined || this.#lifetime.aborted) return call(this.#lifetime);
    return this.#runLinked(given, call);
  }

  async #runLinked<T>(given: AbortSignal, call: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const link = this.#links.get(given) ?? this.#link(given);
    link.calls += 1;
    try {
      return await call(link.signal);
    } finally {
      link.calls -= 1;
      if (link.calls === 0) {
        this.#links.delete(given);
        offAbort(given, link.abort);
        offAbort(this.#lifetime, link.abort);
      }
    }
  }

  #link(given: AbortSignal): Link {
    const controller = new AbortController();
    const abort = (): void => controller.abort((given.aborted ? given : this.#lifetime).reason);
    onAbort(given, abort);
    onAbort(this.#lifetime, abort);
    const link = { signal: controller.signal, abort, calls: 0 };
    this.#links.set(given, link);
    return link;
  }
}
