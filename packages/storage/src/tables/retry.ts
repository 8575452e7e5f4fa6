/** The backoff of one piece of background work, and the reports of its failures. */
import { backoffMs } from '@ds/internal';
import type { UpkeepParts } from './upkeep.ts';

const FIRST_DELAY_MS = 250;
const MAX_DELAY_MS = 30_000;

export class Retry {
  readonly #parts: Pick<UpkeepParts, 'clock' | 'report'>;
  readonly #quietFailures: number;
  #failures = 0;
  #dueMs = Number.NEGATIVE_INFINITY;
  #lastProblem: string | undefined;

  /** @param quietFailures how many failures in a row are not reported */
  constructor(parts: Pick<UpkeepParts, 'clock' | 'report'>, quietFailures = 0) {
    this.#parts = parts;
    this.#quietFailures = quietFailures;
  }

  get isDue(): boolean {
    return this.#parts.clock.monotonic() >= this.#dueMs;
  }

  /** Doubles the delay, and reports `problem` unless it was the previous one too. */
  onFailure(problem: string): void {
    const delayMs = backoffMs(this.#failures, FIRST_DELAY_MS, MAX_DELAY_MS);
    this.#dueMs = this.#parts.clock.monotonic() + delayMs;
    this.#failures += 1;
    if (this.#failures <= this.#quietFailures || problem === this.#lastProblem) return;
    this.#lastProblem = problem;
    this.#parts.report(problem);
  }

  onSuccess(): void {
    this.#failures = 0;
    this.#lastProblem = undefined;
  }
}
