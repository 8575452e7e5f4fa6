/**
 * A set of terms that recognizes one inside a page, without making a string of it. It is a hash
 * table with linear probing over one buffer, and so has far fewer cache misses than a `Set`.
 *
 * Its memory is bounded: once it is full, further terms count as new each time.
 */
import { grow } from '@ds/internal';

const SLOT_BITS = 19;
const SLOTS = 2 ** SLOT_BITS;
/** Bounds the cost of a lookup, also among words that were chosen to collide. */
const MAX_PROBES = 16;
const MAX_BYTES = 8_000_000;
/** 2^32 divided by the golden ratio, as in Fibonacci hashing. */
const MULTIPLIER = 0x9e3779b1;

export class SeenTerms {
  /** The offset of a term in `#bytes`, or 0. */
  readonly #slots = new Uint32Array(SLOTS);
  /** Each term is followed by NUL, which no term contains. */
  #bytes: Uint8Array = new Uint8Array(1_024);
  #length = 1;

  /** Returns whether the term in `page[start, end)` is new. */
  add(page: Uint8Array, start: number, end: number): boolean {
    let hash = 0;
    for (let at = start; at < end; at += 1) hash = Math.imul(hash ^ page[at]!, MULTIPLIER);
    for (let probe = 0; probe < MAX_PROBES; probe += 1) {
      const slot = ((hash >>> (32 - SLOT_BITS)) + probe) & (SLOTS - 1);
      const offset = this.#slots[slot]!;
      if (offset === 0) {
        if (this.#length < MAX_BYTES) this.#slots[slot] = this.#append(page.subarray(start, end));
        return true;
      }
      if (this.#isAt(offset, page, start, end)) return false;
    }
    return true;
  }

  #isAt(offset: number, page: Uint8Array, start: number, end: number): boolean {
    const bytes = this.#bytes;
    let own = offset;
    for (let at = start; at < end; at += 1) if (bytes[own++] !== page[at]) return false;
    return bytes[own] === 0;
  }

  #append(term: Uint8Array): number {
    const offset = this.#length;
    this.#length += term.length + 1;
    if (this.#length > this.#bytes.length) this.#bytes = grow(this.#bytes, this.#length);
    this.#bytes.set(term, offset);
    return offset;
  }
}
