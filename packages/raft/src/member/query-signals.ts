/**
 * Lets the clients' queries share abort signals. Creating a request's own signal costs more than
 * answering most queries, so a query first runs under the signal of the current tick. If it outlasts
 * the next tick too, it starts again under its own. So an abandoned query ends within two ticks.
 */
import type { ReadOptions } from '../node/node.ts';

const EXPIRED = /* @__PURE__ */ Symbol('the shared signal has expired');

export class QuerySignals {
  #current: AbortController | undefined;
  #previous: AbortController | undefined;

  tick(): void {
    this.#previous?.abort(EXPIRED);
    this.#previous = this.#current;
    this.#current = undefined;
  }

  /** Reads `options.signal` only if `query` is slow. */
  run(
    query: (options: ReadOptions) => Promise<Uint8Array>,
    options: ReadOptions,
  ): Promise<Uint8Array> {
    const { maxStalenessMs } = options;
    this.#current ??= new AbortController();
    return query({ signal: this.#current.signal, maxStalenessMs }).catch((error: unknown) => {
      if (error !== EXPIRED) throw error;
      return query({ signal: options.signal, maxStalenessMs });
    });
  }
}
