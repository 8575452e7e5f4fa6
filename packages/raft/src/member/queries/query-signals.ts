/**
 * Lets the clients' queries share abort signals, because creating a request's own signal costs more than
 * answering most queries. The queries that begin between two ticks share one signal, which is aborted
 * once all of their requests have ended. So an abandoned query outlives the others by at most a tick.
 */
import { InFlightMap } from '@ds/internal';
import type { ReadOptions } from '../../interfaces/node.ts';

interface SharedSignal {
  readonly controller: AbortController;
  /** The requests whose queries are still running. */
  readonly requests: InFlightMap<ReadOptions, ReadOptions>;
}

export class QuerySignals {
  #current: SharedSignal | undefined;
  readonly #earlier = new Set<SharedSignal>();

  tick(): void {
    for (const shared of this.#earlier) {
      const requests = [...shared.requests.values()];
      if (!requests.every(({ signal }) => signal?.aborted)) continue;
      shared.controller.abort(requests[0]?.signal?.reason);
      this.#earlier.delete(shared);
    }

    if (this.#current) this.#earlier.add(this.#current);
    this.#current = undefined;
  }

  /** Reads `options.signal` only if `query` is slow. Each request must have its own `options`. */
  async run(
    query: (options: ReadOptions) => Promise<Uint8Array>,
    options: ReadOptions,
  ): Promise<Uint8Array> {
    this.#current ??= { controller: new AbortController(), requests: new InFlightMap() };
    const { controller, requests } = this.#current;
    requests.set(options, options);
    try {
      return await query({ signal: controller.signal, maxStalenessMs: options.maxStalenessMs });
    } finally {
      requests.delete(options);
    }
  }
}
