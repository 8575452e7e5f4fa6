/**
 * Yields to the event loop between the loaders of a burst.
 *
 * A process loads a shared value under a claim or lease, which a timer renews. The grants for a burst
 * of misses arrive together, so their loaders would all run in one turn of the event loop. If they
 * compute for seconds, as in rendering pages, the claims expire, and no result may be stored.
 */
import { type Clock, sleep, systemClock } from '@ds/clock';
import { yieldingClock } from '@ds/clock/internal';

/** A renewal takes several turns, which together must stay well below a claim's few seconds. */
const SLICE_MS = 50;

export class LoaderSlices {
  readonly #clock: Clock;
  /** The time for which loaders have blocked the event loop since the last yield. */
  #spentMs = 0;
  #nextSlice: Promise<void> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `load` at once, or in the first slice that has time left. */
  run<V>(load: () => V | Promise<V>): V | Promise<V> {
    if (this.#spentMs >= SLICE_MS) {
      this.#nextSlice ??= this.#yield();
      return this.#nextSlice.then(() => this.run(load));
    }
    const startedAtMs = this.#clock.monotonic();
    try {
      return load();
    } finally {
      this.#spentMs += this.#clock.monotonic() - startedAtMs;
    }
  }

  async #yield(): Promise<void> {
    // A yield is no delay, so it must not wait for a test to advance the cache's clock.
    await sleep(yieldingClock(systemClock), 0);
    this.#spentMs = 0;
    this.#nextSlice = undefined;
  }
}
