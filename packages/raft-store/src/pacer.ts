/**
 * Paces the steps of one pass over the keys, so that the application keeps most of the capacity.
 *
 * A rest is a multiple of the step before it. As in congestion control, that multiple starts high
 * and falls while steps take their usual time. A slow step raises it again: it shows a failover or an
 * overload, after which the members need their capacity to catch up.
 */
import { type Clock, sleep } from '@ds/clock';

const MIN_REST_FACTOR = 0.5;
const MAX_REST_FACTOR = 4;
/** The time in which the factor halves. */
const RECOVERY_MS = 4_000;
/** A step is slow if it takes this many times as long as usual. */
const SLOW_FACTOR = 5;
/** Above a pause of the garbage collector. */
const MIN_SLOW_MS = 100;
const MAX_REST_MS = 2_000;
/** The weight of the latest step in the usual time. */
const SMOOTHING = 1 / 8;

export class Pacer {
  readonly #clock: Clock;
  readonly #signal: AbortSignal | undefined;
  #stepStartMs: number;
  #congestedAtMs: number;
  #usualMs: number | undefined;

  /** The first step starts now. */
  constructor(clock: Clock, signal?: AbortSignal) {
    this.#clock = clock;
    this.#signal = signal;
    this.#stepStartMs = this.#congestedAtMs = clock.monotonic();
  }

  /** Ends a step, and resolves when the next one may start. */
  async rest(maxRestMs: number = MAX_REST_MS): Promise<void> {
    const nowMs = this.#clock.monotonic();
    const tookMs = nowMs - this.#stepStartMs;
    this.#usualMs ??= tookMs;
    const isSlow = tookMs > Math.max(MIN_SLOW_MS, SLOW_FACTOR * this.#usualMs);
    if (isSlow) this.#congestedAtMs = nowMs;
    this.#usualMs += SMOOTHING * (tookMs - this.#usualMs);
    const halvings = (nowMs - this.#congestedAtMs) / RECOVERY_MS;
    const factor = Math.max(MIN_REST_FACTOR, MAX_REST_FACTOR / 2 ** halvings);
    await sleep(this.#clock, Math.min(maxRestMs, factor * tookMs), this.#signal);
    this.#stepStartMs = this.#clock.monotonic();
  }
}

/** Rests after the consumer has handled each item. */
export async function* paced<T>(
  items: Iterable<T> | AsyncIterable<T>,
  clock: Clock,
  maxRestMs: number,
): AsyncGenerator<T> {
  const pacer = new Pacer(clock);
  for await (const item of items) {
    yield item;
    await pacer.rest(maxRestMs);
  }
}
