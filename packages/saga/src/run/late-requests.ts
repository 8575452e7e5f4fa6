/**
 * What a function's async helpers ask for after the function has returned.
 *
 * The saga's result is fixed by then, so nothing more is run. But a helper that was dropped, as by
 * `items.forEach(async …)`, has work left that somebody expects, while one that has lost a race or has a
 * `catch` does not. So a late step or child is rejected, and only a dropped helper passes that rejection
 * on to a promise that nothing handles, which parks the saga (function-replay.ts).
 *
 * A late sleep or `receive` never settles, like one that was open at the return. A helper that reminds
 * somebody tomorrow is meant to end with its saga.
 */
import type { Operation } from '../core/history.ts';
import { SagaError } from '../definition/errors.ts';

/** A `finally` block may answer a rejection with another request, and a loop may do so for ever. */
const MAX_ROUNDS = 10;

export class LateRequests {
  #open: { readonly step: string; readonly reject: (error: Error) => void }[] = [];
  #rounds = 0;
  readonly #errors = new Set<unknown>();

  /** Whether `rejectAll` has something to do. */
  get areOpen(): boolean {
    return this.#open.length > 0 && this.#rounds < MAX_ROUNDS;
  }

  add({ step, kind }: Operation): Promise<never> {
    const promise = new Promise<never>((_, reject) => {
      if (kind !== 'sleep' && kind !== 'receive') this.#open.push({ step, reject });
    });
    // A helper that begins two steps leaves at the first one's rejection, and never awaits the second.
    promise.catch(() => {});
    return promise;
  }

  /** The first step whose rejection is among `reasons`. */
  stepAmong(reasons: readonly unknown[]): string | undefined {
    return (reasons.find((each) => this.#errors.has(each)) as SagaError | undefined)?.step;
  }

  /** @param onError is told of each error first */
  rejectAll(onError: (error: Error) => void): void {
    this.#rounds += 1;
    for (const { step, reject } of this.#open.splice(0)) {
      const message = `'${step}' was not run, because the saga's function had already returned`;
      const error = new SagaError('SAGA_NOT_POSSIBLE', message, { step });
      this.#errors.add(error);
      onError(error);
      reject(error);
    }
  }
}
