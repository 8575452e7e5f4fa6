/**
 * Exponential backoff with jitter.
 *
 * Exponential growth reduces the load on a failing service. Jitter desynchronizes clients, which
 * would otherwise retry in waves that fail in the same way.
 *
 * Invariant: 0 <= delay <= maxMs. Cost: O(1), and one random number per delay.
 *
 * Source of the names and formulas: Marc Brooker, "Exponential Backoff And Jitter", AWS
 * Architecture Blog, 2015 (base = `initialMs`, cap = `maxMs`).
 */
import {
  argument,
  backoffMs,
  checkOptions,
  type Fields,
  number,
  oneOf,
  positive,
  syncFunction,
} from '@ds/internal';

/** The options of `new Backoff`, and of the delays of {@link retry} and {@link resilient}. */
export interface BackoffOptions {
  /** The first delay's upper bound; decorrelated jitter's lower bound. @default 50 */
  readonly initialMs?: number;
  /** Maximum delay. @default 5_000 */
  readonly maxMs?: number;
  /** Growth of the bound per failure, at least 1. @default 2, or 3 with decorrelated jitter */
  readonly factor?: number;
  /**
   * - `full`: uniform between 0 and the bound. It minimizes total work, so prefer it unless very
   *   short delays are a problem.
   * - `decorrelated`: uniform between `initialMs` and `factor` times the previous delay.
   * - `none`: exactly the bound, for tests or a single client.
   * @default 'full'
   */
  readonly jitter?: 'full' | 'decorrelated' | 'none';
  /** Returns a number in [0, 1). @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** The bound after `attempt` failures: `initialMs * factor ** attempt`, at most `maxMs`. */
export function exponentialMs(
  initialMs: number,
  maxMs: number,
  factor: number,
  attempt: number,
): number {
  return backoffMs(attempt, initialMs, maxMs, factor);
}

/** Full jitter: scales a random `draw` in [0, 1) to the bound. */
export function fullJitterMs(boundMs: number, draw: number): number {
  return boundMs * draw;
}

/** Decorrelated jitter: between `initialMs` and `factor * lastMs`, capped at `maxMs`. */
export function decorrelatedJitterMs(
  initialMs: number,
  maxMs: number,
  factor: number,
  lastMs: number,
  draw: number,
): number {
  const highMs = Math.max(initialMs, lastMs * factor);
  return Math.min(maxMs, initialMs + (highMs - initialMs) * draw);
}

const DRAW = number(0, 1);

const FIELDS: Fields<BackoffOptions> = {
  initialMs: positive,
  maxMs: positive,
  factor: number(1),
  jitter: oneOf('full', 'decorrelated', 'none'),
  random: syncFunction,
};

/**
 * Retry delays for one client of one resource. They grow with each failure and reset on success.
 *
 * @example
 * ```ts
 * const backoff = new Backoff({ initialMs: 100, maxMs: 10_000 });
 * while (!(await connect())) await sleep(backoff.nextMs());
 * backoff.reset();
 * ```
 */
export class Backoff {
  readonly #initialMs: number;
  readonly #maxMs: number;
  readonly #factor: number;
  readonly #jitter: 'full' | 'decorrelated' | 'none';
  readonly #random: () => number;
  #attempt = 0;
  #lastMs: number;

  /** @throws {RangeError} unless 0 < initialMs <= maxMs < Infinity and 1 <= factor < Infinity. */
  constructor(options: BackoffOptions = {}) {
    checkOptions('Backoff', options, FIELDS);
    const { initialMs = 50, maxMs = 5_000, jitter = 'full', random = Math.random } = options;
    const { factor = jitter === 'decorrelated' ? 3 : 2 } = options;
    if (initialMs > maxMs) {
      throw new RangeError(
        `Backoff: initialMs must be at most maxMs, got ${initialMs} and ${maxMs}`,
      );
    }
    this.#initialMs = initialMs;
    this.#maxMs = maxMs;
    this.#factor = factor;
    this.#jitter = jitter;
    this.#random = random;
    this.#lastMs = initialMs;
  }

  /** Delays taken since the last success. */
  get attempt(): number {
    return this.#attempt;
  }

  /** Returns the delay before the next attempt. Call it after a failure. */
  nextMs(): number {
    const attempt = this.#attempt++;
    if (this.#jitter === 'decorrelated') {
      this.#lastMs = decorrelatedJitterMs(
        this.#initialMs,
        this.#maxMs,
        this.#factor,
        this.#lastMs,
        this.#draw(),
      );
      return this.#lastMs;
    }
    const boundMs = exponentialMs(this.#initialMs, this.#maxMs, this.#factor, attempt);
    return this.#jitter === 'none' ? boundMs : fullJitterMs(boundMs, this.#draw());
  }

  /** Restarts from the shortest delay. Call it after a success. */
  reset(): void {
    this.#attempt = 0;
    this.#lastMs = this.#initialMs;
  }

  #draw(): number {
    return argument('Backoff: the result of random()', this.#random(), DRAW);
  }
}
