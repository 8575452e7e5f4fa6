/**
 * What clients have the server keep, in bytes: bodies that are still arriving, answers that were
 * not read yet.
 *
 * When there is no more room, new requests are refused. But first clients that have taken up room
 * for `SLOW_MS` or longer lose their connections, the slowest first. So a few that send or read
 * nothing cannot keep the others out.
 *
 * Invariant: no more than `maxBytes` are kept. Cost: a look into a map for each piece.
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
  /** The slowest first. */
  readonly #held = new Map<Holder, Held>();
  #bytes = 0;

  constructor(clock: Clock, maxBytes: number) {
    this.#clock = clock;
    this.#maxBytes = maxBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Counts `bytes` more for `holder`; `false`, and nothing is counted, when there is no room. */
  reserve(holder: Holder, bytes: number): boolean {
    if (this.#bytes + bytes > this.#maxBytes) this.#evictSlow(holder, bytes);
    if (this.#bytes + bytes > this.#maxBytes) return false;
    const held = this.#held.get(holder);
    if (held === undefined) this.#held.set(holder, { bytes, sinceMs: this.#clock.monotonic() });
    else held.bytes += bytes;
    this.#bytes += bytes;
    return true;
  }

  /** `holder` has all that was kept for it, or is gone. */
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
