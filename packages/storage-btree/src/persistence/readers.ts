/**
 * The reader table: tracks the tree versions in use, whose pages must not be reused.
 *
 * Cost: O(1) to register or release a reader, or to find the oldest.
 */
export interface Reader {
  readonly version: number;
  readonly sequence: number;
}

/** A node of a circular list, which is cheaper to join and leave than a `Set`. */
class Link implements Reader {
  readonly version: number;
  readonly sequence: number;
  older: Link = this;
  newer: Link = this;

  constructor(version: number, sequence: number) {
    this.version = version;
    this.sequence = sequence;
  }
}

export class Readers {
  /** Before the oldest reader and after the newest. Versions never decrease in between. */
  readonly #ends = new Link(Number.POSITIVE_INFINITY, 0);
  #count = 0;

  get count(): number {
    return this.#count;
  }

  /** The oldest version in use, or infinity if there are no readers. */
  get oldest(): number {
    return this.#ends.newer.version;
  }

  /** The newest sequence number that a reader sees, or 0 if there are no readers. */
  get newestSequence(): number {
    return this.#ends.older.sequence;
  }

  /** Registers a reader. `version` and `sequence` must not decrease between calls. */
  take(version: number, sequence: number): Reader {
    const link = new Link(version, sequence);
    link.older = this.#ends.older;
    link.newer = this.#ends;
    link.older.newer = link.newer.older = link;
    this.#count += 1;
    return link;
  }

  /** Idempotent. */
  release(reader: Reader): void {
    const link = reader as Link;
    if (link.newer === link) return;
    link.older.newer = link.newer;
    link.newer.older = link.older;
    link.older = link.newer = link;
    this.#count -= 1;
  }

  /** Drops all readers when the store closes. */
  releaseAll(): void {
    while (this.#count > 0) this.release(this.#ends.newer);
  }
}
