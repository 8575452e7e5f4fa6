/**
 * How long to wait before trying again, so that many who fail together do not return together.
 *
 * Exponential growth takes load off what is failing; jitter spreads those who wait. Waits without
 * jitter keep clients in step, and each wave fails like the one before it.
 *
 * Invariant: 0 <= delay <= maxMs, for every attempt and every draw. Cost: O(1), one draw per delay.
 *
 * Source: Marc Brooker, "Exponential Backoff And Jitter", AWS Architecture Blog, 2015, whose names
 * and formulas these are (base = `initialMs`, cap = `maxMs`).
 */
import {
  argument,
  checkOptions,
  type Fields,
  number,
  oneOf,
  positive,
  syncFunction,
} from '@ds/internal';

export interface BackoffOptions {
  /** The first delay's upper bound; decorrelated jitter's lower bound. @default 50 */
  readonly initialMs?: number;
  /** No delay is longer. @default 5_000 */
  readonly maxMs?: number;
  /** What the bound grows by with each failure, at least 1. Decorrelated: 3 there. @default 2 */
  readonly factor?: number;
  /**
   * `full`: anywhere between 0 and the bound; least work in total, and what to take unless a delay
   * near 0 is a problem. `decorrelated`: between `initialMs` and `factor` times the last delay.
   * `none`: the bound itself, for tests and for a single client. @default 'full'
   */
  readonly jitter?: 'full' | 'decorrelated' | 'none';
  /** A number in [0, 1). @default Math.random */
  readonly random?: () => number;
}

/** The bound after `attempt` failures: `initialMs * factor ** attempt`, at most `maxMs`. */
export function exponentialMs(
  initialMs: number,
  maxMs: number,
  factor: number,
  attempt: number,
): number {
  // A power that overflows is Infinity, which the minimum takes care of.
  return Math.min(maxMs, initialMs * factor ** attempt);
}

/** "Full jitter": a draw in [0, 1) spread over everything below the bound. */
export function fullJitterMs(boundMs: number, draw: number): number {
  return boundMs * draw;
}

/** "Decorrelated jitter": between `initialMs` and `factor` times the last, at most `maxMs`. */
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

/** The delays of one client of one resource: grow with each failure, start over on success. */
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
      throw new RangeError(`Backoff: initialMs is at most maxMs, got ${initialMs} and ${maxMs}`);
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

  /** Call after a failure: how long to wait before the next attempt. */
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

  /** Call after a success: the next failure starts from the shortest delay again. */
  reset(): void {
    this.#attempt = 0;
    this.#lastMs = this.#initialMs;
  }

  #draw(): number {
    return argument('Backoff: what random() returns', this.#random(), DRAW);
  }
}
