/**
 * Waits for predicates on the core's state. They are re-evaluated after every flush, so there is no
 * polling and no missed change. Cost: none without waiters.
 */
import { offAbort, onAbort } from '@ds/internal';

interface Condition {
  readonly holds: () => boolean;
  readonly resolve: () => void;
  readonly reject: (reason: unknown) => void;
}

export class ConditionWaiters {
  readonly #waiting = new Set<Condition>();
  /** Set once the node has stopped. */
  #ended: { readonly reason: unknown } | undefined;

  get size(): number {
    return this.#waiting.size;
  }

  /** Resolves once `holds` returns true. Rejects if it throws or `signal` aborts. */
  wait(holds: () => boolean, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      if (this.#ended !== undefined) throw this.#ended.reason;
      if (holds()) return resolve();
      const settle = (settled: () => void): void => {
        this.#waiting.delete(condition);
        offAbort(signal, abort);
        settled();
      };
      const condition: Condition = {
        holds,
        resolve: () => settle(resolve),
        reject: (reason) => settle(() => reject(reason)),
      };
      const abort = (): void => condition.reject(signal?.reason);
      onAbort(signal, abort);
      this.#waiting.add(condition);
    });
  }

  check(): void {
    for (const { holds, resolve, reject } of this.#waiting) {
      try {
        if (holds()) resolve();
      } catch (error) {
        reject(error);
      }
    }
  }

  /** Also rejects future waits, because a multi-step caller may be between two of them. */
  rejectAll(reason: unknown): void {
    this.#ended = { reason };
    for (const { reject } of this.#waiting) reject(reason);
  }
}
