/** One call that waits for the result or the progress of a saga, and its promise. */
import { deepCopy, isDenied, offAbort, onAbort } from '@ds/internal';
import type { RunReference } from '../../core/acceptance.ts';
import type { MessageAddress } from '../../core/inbox-cursor.ts';
import type { ProgressSearch } from '../../core/progress-search.ts';
import type { RunId } from '../../core/run-identity.ts';
import { isTransient } from '../../store/history-store.ts';
import type { Answer, Question } from './result-rules.ts';

interface WaiterOptions extends Pick<Question, 'id' | 'progress' | 'needsTail'> {
  readonly reference: RunReference | undefined;
  readonly signal: AbortSignal | undefined;
}

export class Waiter implements Question {
  readonly id: string;
  run: RunId | undefined;
  readonly signalKey: string | undefined;
  readonly message: MessageAddress | undefined;
  readonly progress: ProgressSearch | undefined;
  needsTail: boolean;

  readonly promise: Promise<unknown>;
  isSettled = false;
  #resolve!: (value: unknown) => void;
  #reject!: (error: unknown) => void;
  readonly #signal: AbortSignal | undefined;
  readonly #onSettled: (waiter: Waiter) => void;
  readonly #onAbort = (): void => this.reject(this.#signal!.reason);

  constructor(options: WaiterOptions, onSettled: (waiter: Waiter) => void) {
    const { reference, signal } = options;
    this.id = options.id;
    this.run = reference?.run;
    this.signalKey = reference?.signalKey;
    this.message = reference?.follows;
    this.progress = options.progress;
    this.needsTail = options.needsTail;

    this.promise = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    this.#signal = signal;
    this.#onSettled = onSettled;
    onAbort(signal, this.#onAbort);
  }

  /** Asks a rule of result-rules.ts, and returns its answer after settling or moving on as it says. */
  answer(rule: () => Answer): Answer {
    let answer: Answer;
    try {
      answer = rule();
    } catch (error) {
      // The caller's test of progress has thrown. That concerns neither the saga nor other callers.
      answer = { do: 'reject', error };
    }

    // Recorded values are frozen and shared, but a caller may change what it is given.
    if (answer.do === 'resolve') this.#settle(this.#resolve, deepCopy(answer.value));
    else if (answer.do === 'reject') this.reject(answer.error);
    else this.run = answer.run;
    return answer;
  }

  reject(error: unknown): void {
    this.#settle(this.#reject, error);
  }

  #settle(settlePromise: (value: unknown) => void, value: unknown): void {
    this.isSettled = true;
    offAbort(this.#signal, this.#onAbort);
    this.#onSettled(this);
    settlePromise(value);
  }
}

/** Whether a read for waiters is repeated after this error. They are told of a missing permission. */
export function isWorthRetrying(error: unknown): boolean {
  return isTransient(error) && !isDenied(error);
}
