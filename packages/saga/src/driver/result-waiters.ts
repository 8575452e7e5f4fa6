/**
 * Callers that wait for the result of a saga, by id. A saga in memory notifies them directly.
 * Otherwise its history is tailed, because another worker may finish it.
 */
import { InFlightMap, offAbort, onAbort } from '@ds/internal';
import { type IndexState, indexStateOf } from '../core/index-entry.ts';
import type { RunCore } from '../core/run-core.ts';
import { SagaError } from '../errors.ts';
import { type HistoryStore, isTransient } from './history-store.ts';

interface Waiter {
  readonly resolve: (results: unknown) => void;
  readonly reject: (error: unknown) => void;
}

export class ResultWaiters<Tx> {
  readonly #histories: HistoryStore<Tx>;
  readonly #waiting = new InFlightMap<string, { id: string; waiters: Set<Waiter> }>();
  readonly #followed = new Map<string, AbortController>();

  constructor(histories: HistoryStore<Tx>) {
    this.#histories = histories;
  }

  /** Resolves with the step results. Rejects if the saga is compensated, abandoned or parked. */
  wait(id: string, signal?: AbortSignal): Promise<unknown> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const others = this.#waiting.get(id)?.waiters ?? new Set();
      this.#waiting.set(id, { id, waiters: others });
      const leave = (): void => {
        others.delete(waiter);
        if (others.size === 0 && this.#waiting.get(id)?.waiters === others) this.#forget(id);
        reject(signal!.reason);
      };
      const over =
        <T>(settle: (value: T) => void) =>
        (value: T): void => {
          offAbort(signal, leave);
          settle(value);
        };
      const waiter: Waiter = { resolve: over(resolve), reject: over(reject) };
      others.add(waiter);
      onAbort(signal, leave);
    });
  }

  /** Starts tailing the history of a saga that is not in memory, if it has waiters. */
  follow(id: string): void {
    if (!this.#waiting.get(id) || this.#followed.has(id)) return;
    const following = new AbortController();
    this.#followed.set(id, following);
    void this.#follow(id, following.signal);
  }

  async #follow(id: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        for await (const core of this.#histories.follow(id, signal))
          this.notify(core, indexStateOf(core));
      } catch (error) {
        if (signal.aborted) return;
        if (isTransient(error)) await this.#histories.pause(error);
        else this.fail(id, error);
      }
    }
  }

  /** Drops the waiters and their reader. A later waiter gets a new reader. */
  #forget(id: string): void {
    this.#waiting.delete(id);
    this.#followed.get(id)?.abort();
    this.#followed.delete(id);
  }

  /** Settles the waiters if the saga has ended or is parked. */
  notify(core: RunCore, indexState: IndexState): void {
    const waiters = this.#waiting.get(core.id)?.waiters;
    if (waiters === undefined || (core.ending === undefined && indexState.state !== 'parked'))
      return;
    this.#forget(core.id);
    for (const { resolve, reject } of waiters) {
      if (core.ending === 'completed') resolve(core.results);
      else reject(stopOf(core));
    }
  }

  fail(id: string, error: unknown): void {
    const waiters = this.#waiting.get(id)?.waiters ?? [];
    this.#forget(id);
    for (const { reject } of waiters) reject(error);
  }

  failAll(error: unknown): void {
    for (const { id } of this.#waiting.values()) this.fail(id, error);
  }
}

function stopOf(core: RunCore): SagaError {
  const { id } = core;
  if (core.ending !== undefined) {
    const isUndone = core.ending === 'compensated';
    const what = isUndone ? 'was undone' : 'was abandoned by an operator';
    const why = core.cause?.message ?? 'unknown cause';
    const code = isUndone ? 'SAGA_COMPENSATED' : 'SAGA_ABANDONED';
    return new SagaError(code, `saga '${id}' ${what}: ${why}`, { id });
  }
  const asked = core.next().find((action) => action.do === 'ask');
  const step = asked?.step || undefined;
  const where = step === undefined ? '' : `, at step '${step}'`;
  const message = `saga '${id}' waits for an operator${where}: ${asked?.error.message}`;
  return new SagaError('SAGA_PARKED', message, { id, step });
}
