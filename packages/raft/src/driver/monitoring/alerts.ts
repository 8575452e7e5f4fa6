/**
 * What a person has to mend: each problem is told once, and the latest that is left is part of the
 * status.
 *
 * Invariant: nothing that the user's function does ends the member. Where it throws, the problem
 * goes to the console, with what was thrown.
 */
import { messageOf } from '../../errors.ts';

export interface OperatorAlertsOptions {
  readonly self: string;
  readonly onProblem: (problem: string) => unknown;
}

export class OperatorAlerts {
  readonly #options: OperatorAlertsOptions;
  /** By what they are about, the latest last. */
  readonly #open = new Map<string, string>();

  constructor(options: OperatorAlertsOptions) {
    this.#options = options;
  }

  get latest(): string | undefined {
    return [...this.#open.values()].at(-1);
  }

  /** Of several problems about one thing the last counts. */
  raise(about: string, problem: string): void {
    const isNew = this.#open.get(about) !== problem;
    this.#open.delete(about);
    this.#open.set(about, problem);
    if (!isNew) return;
    const { self, onProblem } = this.#options;
    const logFailure = (thrown: unknown): void =>
      console.warn(`@ds/raft: ${self}: ${problem} (onProblem threw: ${messageOf(thrown)})`);
    try {
      const result = onProblem(problem);
      // An asynchronous `onProblem` can fail too, as when it cannot reach its server.
      if (result instanceof Promise) result.catch(logFailure);
    } catch (thrown) {
      logFailure(thrown);
    }
  }

  /** If the problem comes back, it is told again. */
  clear(about: string): void {
    this.#open.delete(about);
  }
}
