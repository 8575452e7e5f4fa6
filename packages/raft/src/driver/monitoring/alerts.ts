/**
 * Deduplicated operator alerts. Each is reported once to `onProblem`, and the latest open one
 * appears in `status().problem`.
 *
 * Invariant: a failing `onProblem` never stops the node. The alert and the thrown error then go to
 * the console.
 */
import { messageOf } from '../../errors.ts';
import { diagnostics } from './diagnostics.ts';

export interface OperatorAlertsOptions {
  readonly self: string;
  readonly onProblem: (problem: string) => unknown;
}

export class OperatorAlerts {
  readonly #options: OperatorAlertsOptions;
  /** Open alerts by subject, oldest first. */
  readonly #open = new Map<string, string>();

  constructor(options: OperatorAlertsOptions) {
    this.#options = options;
  }

  get latest(): string | undefined {
    return [...this.#open.values()].at(-1);
  }

  /** Opens an alert, replacing any earlier one with the same subject. */
  raise(about: string, problem: string): void {
    const isNew = this.#open.get(about) !== problem;
    this.#open.delete(about);
    this.#open.set(about, problem);
    if (!isNew) return;
    const { self, onProblem } = this.#options;
    diagnostics.problem.publish({ node: self, problem });
    const logFailure = (thrown: unknown): void =>
      console.warn(`@ds/raft: ${self}: ${problem} (onProblem threw: ${messageOf(thrown)})`);
    try {
      const result = onProblem(problem);
      // An async `onProblem` can reject, for example if its log server is unreachable.
      if (result instanceof Promise) result.catch(logFailure);
    } catch (thrown) {
      logFailure(thrown);
    }
  }

  /** Closes an alert, so that a recurrence is reported again. */
  clear(about: string): void {
    this.#open.delete(about);
  }
}
