/**
 * Bounds the memory held for clients: incoming request bodies, or unread responses.
 *
 * When the budget is exhausted, connections that have held memory for at least `SLOW_MS` are
 * closed, oldest first. If that frees too little, the new request is rejected. A few stalled
 * clients therefore cannot lock out the rest.
 *
 * Invariant: at most `maxBytes` are reserved. Cost: one map lookup per chunk.
 */
import type { Clock } from '@ds/clock';

const SLOW_MS = 3_000;

/** A connection. */
export interface Holder {
  destroy(): void;
}

interface Held {
  bytes: number;
  readonly sinceMs: number;
}

export class MemoryBudget {
  readonly #clock: Clock;
  readonly #maxBytes: number;
  /** Oldest reservation first. */
  readonly #held = new Map<Holder, Held>();
  #bytes = 0;

  constructor(clock: Clock, maxBytes: number) {
    this.#clock = clock;
    this.#maxBytes = maxBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Reserves `bytes` more for `holder`. Returns `false`, reserving nothing, if they do not fit. */
  reserve(holder: Holder, bytes: number): boolean {
    if (this.#bytes + bytes > this.#maxBytes) this.#evictSlow(holder, bytes);
    if (this.#bytes + bytes > this.#maxBytes) return false;
    const held = this.#held.get(holder);
    if (held === undefined) this.#held.set(holder, { bytes, sinceMs: this.#clock.monotonic() });
    else held.bytes += bytes;
    this.#bytes += bytes;
    return true;
  }

  /** Releases all bytes reserved for `holder`. */
  release(holder: Holder): void {
    this.#bytes -= this.#held.get(holder)?.bytes ?? 0;
    this.#held.delete(holder);
  }

  #evictSlow(newcomer: Holder, bytes: number): void {
    const slowMs = this.#clock.monotonic() - SLOW_MS;
    for (const [holder, { sinceMs }] of this.#held) {
      if (sinceMs > slowMs || this.#bytes + bytes <= this.#maxBytes) return;
      if (holder === newcomer) continue;
      this.release(holder);
      holder.destroy();
    }
  }
}
