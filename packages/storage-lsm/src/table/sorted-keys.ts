/**
 * Binary search over sorted keys.
 *
 * Neighbouring keys share a prefix and differ in the next few bytes. The six bytes after the common
 * prefix are packed into one number per key, in a contiguous array. A search compares these
 * numbers, and compares bytes only on a tie. Every 16th number is repeated in a second array,
 * which is small enough to stay in the CPU's cache and narrows the search to two cache lines.
 *
 * The last key is left out of all that, and compared on its own. It is often unlike the others, as a
 * reserved key at the end of a store is, and would then leave no common prefix.
 *
 * Packing reads every key, which a process that looks up a few would not earn back. So the first
 * searches compare only bytes.
 *
 * Cost: 8.5 bytes per key; O(log n) without allocation.
 */
import { compareRanges } from '@ds/storage/internal';

const SAMPLE_INTERVAL = 16;
/** A search by bytes costs about as much as packing this many keys. */
const KEYS_PER_PLAIN_SEARCH = 32;
const NO_WORDS = new Float64Array(0);

export class SortedKeys {
  readonly #bytes: Uint8Array;
  /** Key `i` is `#bytes[#starts[i], #ends[i])`. */
  readonly #starts: Int32Array;
  readonly #ends: Int32Array;
  #plainSearchesLeft: number;
  #words = NO_WORDS;
  /** The word of the last key of each complete group of {@link SAMPLE_INTERVAL} keys. */
  #samples = NO_WORDS;
  /** Length of the prefix common to all keys but the last. */
  #prefixLength = 0;

  /** Key `i` is `bytes[starts[i], ends[i])`. Keys must be ascending. */
  constructor(bytes: Uint8Array, starts: Int32Array, ends: Int32Array) {
    this.#bytes = bytes;
    this.#starts = starts;
    this.#ends = ends;
    this.#plainSearchesLeft = Math.ceil(starts.length / KEYS_PER_PLAIN_SEARCH);
  }

  static of(keys: readonly Uint8Array[]): SortedKeys {
    const starts = new Int32Array(keys.length);
    const ends = new Int32Array(keys.length);
    let length = 0;
    for (const [i, key] of keys.entries()) {
      starts[i] = length;
      length += key.length;
      ends[i] = length;
    }
    const bytes = new Uint8Array(length);
    for (const [i, key] of keys.entries()) bytes.set(key, starts[i]);
    return new SortedKeys(bytes, starts, ends);
  }

  /** Index of the first key at or after `key`, or the number of keys if there is none. */
  indexFor(key: Uint8Array): number {
    if (this.#plainSearchesLeft > 0) return this.#plainIndexFor(key);
    const index = this.#indexBeforeLast(key);
    const isLast = index === this.#starts.length - 1;
    return isLast && this.#isBefore(index, key) ? index + 1 : index;
  }

  #plainIndexFor(key: Uint8Array): number {
    this.#plainSearchesLeft -= 1;
    if (this.#plainSearchesLeft === 0) this.#pack();
    let low = 0;
    for (let high = this.#starts.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#isBefore(middle, key)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #pack(): void {
    const bytes = this.#bytes;
    const starts = this.#starts;
    const ends = this.#ends;
    const count = Math.max(0, starts.length - 1);
    let shared = 0;
    if (count > 0) {
      const first = starts[0]!;
      const last = starts[count - 1]!;
      const limit = Math.min(ends[0]! - first, ends[count - 1]! - last);
      while (shared < limit && bytes[first + shared] === bytes[last + shared]) shared += 1;
    }
    this.#prefixLength = shared;
    this.#words = new Float64Array(count);
    for (let i = 0; i < count; i += 1) {
      this.#words[i] = wordOf(bytes, starts[i]! + shared, ends[i]!);
    }
    this.#samples = new Float64Array(Math.floor(count / SAMPLE_INTERVAL));
    for (let i = 0; i < this.#samples.length; i += 1) {
      this.#samples[i] = this.#words[(i + 1) * SAMPLE_INTERVAL - 1]!;
    }
  }

  #indexBeforeLast(key: Uint8Array): number {
    const words = this.#words;
    const prefixLength = this.#prefixLength;
    let high = words.length;
    if (high === 0) return 0;
    const bytes = this.#bytes;
    const first = this.#starts[0]!;
    for (let i = 0; i < prefixLength; i += 1) {
      if (i === key.length) return 0;
      const difference = key[i]! - bytes[first + i]!;
      if (difference !== 0) return difference < 0 ? 0 : high;
    }
    const word = wordOf(key, prefixLength, key.length);
    const samples = this.#samples;
    const group = countBelow(samples, word);
    let low = group * SAMPLE_INTERVAL;
    // Counting lets the group's cache misses overlap, which a binary search would take in turn.
    const groupEnd = Math.min(high, low + SAMPLE_INTERVAL);
    for (let i = low; i < groupEnd; i += 1) low += Number(words[i]! < word);
    if (low === high || words[low] !== word) return low;
    // After a tie with the sample, the key may be in any later group.
    if (group < samples.length && samples[group]! > word) high = groupEnd - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const difference = words[middle]! - word;
      if (difference < 0 || (difference === 0 && this.#isBefore(middle, key))) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #isBefore(index: number, key: Uint8Array): boolean {
    const start = this.#starts[index]!;
    const end = this.#ends[index]!;
    return compareRanges(this.#bytes, start, end, key, 0, key.length) < 0;
  }
}

/** How many of the ascending `numbers` are less than `limit`. */
function countBelow(numbers: Float64Array, limit: number): number {
  let count = 0;
  // Without a branch on the comparison, which the CPU would mispredict every other time.
  for (let left = numbers.length; left > 0; left >>= 1) {
    const isBelow = Number(numbers[count + (left >> 1)]! < limit);
    count += -isBelow & ((left + 1) >> 1);
  }
  return count;
}

/** The first six bytes of `bytes[start, end)` as a number, padded with zeros. */
function wordOf(bytes: Uint8Array, start: number, end: number): number {
  let high = 0;
  let low = 0;
  if (end - start >= 6) {
    high = (bytes[start]! << 16) | (bytes[start + 1]! << 8) | bytes[start + 2]!;
    low = (bytes[start + 3]! << 16) | (bytes[start + 4]! << 8) | bytes[start + 5]!;
  } else {
    for (let i = 0; i < 3; i += 1) {
      high = (high << 8) | (start + i < end ? bytes[start + i]! : 0);
      low = (low << 8) | (start + 3 + i < end ? bytes[start + 3 + i]! : 0);
    }
  }
  return high * 0x100_0000 + low;
}
