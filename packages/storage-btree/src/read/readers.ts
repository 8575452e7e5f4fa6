/**
 * The reader table: tracks the tree versions in use, whose pages must not be reused.
 *
 * Cost: O(1) to register or release a reader, or to find the oldest.
 */
export interface Reader {
  readonly version: number;
  readonly sequence: number;
}

export class Readers {
  readonly #held = new Set<Reader>();
  #newestSequence = 0;

  get count(): number {
    return this.#held.size;
  }

  /** The oldest version in use, or infinity if there are no readers. */
  get oldest(): number {
    // Sets iterate in insertion order and versions never decrease, so the first reader is the
    // oldest.
    for (const { version } of this.#held) return version;
    return Number.POSITIVE_INFINITY;
  }

  /** An upper bound on the sequence numbers that readers see, or 0 if there are no readers. */
  get newestSequence(): number {
    return this.#held.size === 0 ? 0 : this.#newestSequence;
  }

  /** Registers a reader. `version` and `sequence` must not decrease between calls. */
  take(version: number, sequence: number): Reader {
    const reader = { version, sequence };
    this.#held.add(reader);
    this.#newestSequence = sequence;
    return reader;
  }

  release(reader: Reader): void {
    this.#held.delete(reader);
  }

  /** Drops all readers when the store closes. */
  releaseAll(): void {
    this.#held.clear();
  }
}
