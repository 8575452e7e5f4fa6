/**
 * Adaptive concurrency limit by additive increase and multiplicative decrease (AIMD). The limit
 * grows by one per round of successful calls that used it, and shrinks by 10% on a failure.
 *
 * Failures of calls that started before the last decrease are ignored, or one incident would
 * collapse the limit. Pure.
 *
 * Sources: Chiu and Jain, "Analysis of the increase and decrease algorithms for congestion
 * avoidance", 1989; Netflix, concurrency-limits.
 */
export interface AimdOptions {
  /**
   * The limit before the first adjustment.
   * @default 10
   */
  readonly initial?: number;
  /**
   * The lowest limit.
   * @default 1
   */
  readonly min?: number;
  /**
   * The highest limit.
   * @default 1_000
   */
  readonly max?: number;
  /** A slower call counts as a failure. @default 5_000 */
  readonly slowMs?: number;
}

const DECREASE = 0.9;

export class Aimd {
  readonly #min: number;
  readonly #max: number;
  readonly #slowMs: number;
  #limit: number;
  #decreasedAtMs = Number.NEGATIVE_INFINITY;

  constructor({ initial = 10, min = 1, max = 1_000, slowMs = 5_000 }: AimdOptions) {
    this.#min = min;
    this.#max = max;
    this.#slowMs = slowMs;
    this.#limit = Math.min(max, Math.max(min, initial));
  }

  get limit(): number {
    return Math.floor(this.#limit);
  }

  /** @param inFlight calls in flight when this one ended, including itself */
  ended(isGood: boolean, startedAtMs: number, nowMs: number, inFlight: number): void {
    if (!isGood || nowMs - startedAtMs > this.#slowMs) {
      if (startedAtMs <= this.#decreasedAtMs) return;
      this.#limit = Math.max(this.#min, this.#limit * DECREASE);
      this.#decreasedAtMs = nowMs;
    } else if (2 * inFlight >= this.#limit) {
      // A success with less than half of the limit in use would be no evidence for a higher one.
      this.#limit = Math.min(this.#max, this.#limit + 1 / this.#limit);
    }
  }
}
