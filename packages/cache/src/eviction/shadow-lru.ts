/**
 * Estimates whether an LRU cache of the same capacity would hold a key, without a list.
 *
 * Time is divided into *epochs*, each of which ends when 1/16 of the capacity was used in it. The
 * caller stores the epoch of each key's last use, and this class counts the keys per epoch. LRU
 * holds the newest epochs whose counts add up to the capacity.
 *
 * Epochs wrap around, so a key that was idle for very long may look recent. That only worsens an
 * eviction choice. Cost: amortized O(1), and constant memory.
 *
 * Source: Saemundsson and others, "Dynamic Performance Profiling of Cloud Caches", SoCC 2014.
 */
export const EPOCH_MASK = 0xfff;
const EPOCHS_PER_CAPACITY = 16;
/** Keys that were idle for more epochs count as evicted. */
const MAX_SPAN = 64;
const RING_MASK = 127;

export class ShadowLru {
  epoch = 0;
  /** Age of the oldest epoch that LRU holds. */
  #span = 0;
  readonly #counts = new Int32Array(RING_MASK + 1);
  #size = 0;
  #capacity = 1;
  #epochLength = 1;

  resize(capacity: number): void {
    this.#capacity = capacity;
    this.#epochLength = Math.ceil(this.#capacity / EPOCHS_PER_CAPACITY);
  }

  ageOf(epoch: number): number {
    return (this.epoch - epoch) & EPOCH_MASK;
  }

  /** Whether LRU holds the keys that were last used in `epoch`. */
  holds(epoch: number): boolean {
    return this.ageOf(epoch) <= this.#span;
  }

  /** Moves a key from the epoch `last` to the current one. Returns whether LRU would have hit. */
  use(last: number): boolean {
    const counts = this.#counts;
    const count = counts[last & RING_MASK]!;
    const isHeld = this.holds(last);
    if (isHeld && count > 0) {
      counts[last & RING_MASK] = count - 1;
      this.#count();
    } else {
      this.add();
    }
    return isHeld;
  }

  /** Adds a key to the current epoch. */
  add(): void {
    this.#size += 1;
    this.#count();
    while (this.#size > this.#capacity) {
      const oldest = (this.epoch - this.#span) & RING_MASK;
      if (this.#counts[oldest] === 0) {
        this.#span -= 1;
      } else {
        this.#counts[oldest]! -= 1;
        this.#size -= 1;
      }
    }
  }

  delete(last: number): void {
    if (!this.holds(last) || this.#counts[last & RING_MASK] === 0) return;
    this.#counts[last & RING_MASK]! -= 1;
    this.#size -= 1;
  }

  #count(): void {
    if (this.#counts[this.epoch & RING_MASK]! >= this.#epochLength) this.#nextEpoch();
    this.#counts[this.epoch & RING_MASK]! += 1;
  }

  #nextEpoch(): void {
    if (this.#span < MAX_SPAN) {
      this.#span += 1;
    } else {
      const oldest = (this.epoch - MAX_SPAN) & RING_MASK;
      this.#size -= this.#counts[oldest]!;
      this.#counts[oldest] = 0;
    }
    this.epoch = (this.epoch + 1) & EPOCH_MASK;
  }
}
