/**
 * Bounds the retries of all callers together, so that they cannot multiply the load on a service
 * that fails because of its load.
 *
 * Invariant: after n calls at most `capacity + ratio * n` retries have been made. Cost: O(1).
 *
 * Source: the retry throttling of gRPC (proposal A6) has the same aim and bound.
 */
import { checkOptions, type Fields, number } from '@ds/internal';

export interface RetryBudgetOptions {
  /** Retries for each call, in the long run. @default 0.1 */
  readonly ratio?: number | undefined;
  /** Retries that a quiet time saves up. @default 10 */
  readonly capacity?: number | undefined;
}

const FIELDS: Fields<RetryBudgetOptions> = { ratio: number(0, 1), capacity: number(1) };

/** Share one among all who call the same service. */
export class RetryBudget {
  readonly #ratio: number;
  readonly #capacity: number;
  #balance: number;

  constructor(options: RetryBudgetOptions = {}) {
    const { ratio = 0.1, capacity = 10 } = checkOptions('RetryBudget', options, FIELDS);
    this.#ratio = ratio;
    this.#capacity = capacity;
    this.#balance = capacity;
  }

  /** Retries that could be made now. */
  get balance(): number {
    return this.#balance;
  }

  /** Counts a first attempt. */
  call(): void {
    this.#balance = Math.min(this.#capacity, this.#balance + this.#ratio);
  }

  /** Takes one retry, if there is one. */
  take(): boolean {
    if (this.#balance < 1) return false;
    this.#balance -= 1;
    return true;
  }
}
