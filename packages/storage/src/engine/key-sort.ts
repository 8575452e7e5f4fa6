/**
 * Sorts byte strings without comparing them.
 *
 * Four bytes of each key are packed with the key's index into one double, and the native numeric
 * sort orders those. Keys that tie are sorted again by their next four bytes.
 *
 * Cost: O(n log n) numeric comparisons for each four bytes that it takes to tell the keys apart.
 * Source: Bentley and Sedgewick, "Fast Algorithms for Sorting and Searching Strings" (1997).
 */

/** A double holds integers of 53 bits exactly: 32 for the key bytes, and 21 for the index. */
const MAX_KEYS = 2 ** 21;
/** Up to this many numbers, an insertion sort is faster than a native call. */
const MAX_INSERTION_SORT = 12;

/** Key `i` is the `lengths[i]` bytes of `bytes` from `starts[i]` on. */
export interface Keys {
  readonly bytes: Uint8Array;
  readonly starts: Int32Array;
  readonly lengths: Int32Array;
}

/**
 * Returns the indexes of at most 2^21 keys in key order. Equal keys keep the order of their
 * indexes. All keys must share their first `sharedBytes` bytes.
 */
export function sortKeys(keys: Keys, sharedBytes: number): Int32Array {
  const count = keys.starts.length;
  const order = new Int32Array(count);
  for (let i = 0; i < count; i += 1) order[i] = i;
  const packed = new Float64Array(count);
  // The ranges that are left to sort. Recursion would overflow the stack on long keys.
  const ranges = [0, count, sharedBytes];
  while (ranges.length > 0) {
    const depth = ranges.pop()!;
    const end = ranges.pop()!;
    const start = ranges.pop()!;
    const hasMoreBytes = pack(keys, order, packed, start, end, depth);
    sortNumbers(packed, start, end);
    let tieStart = start;
    for (let i = start; i < end; i += 1) {
      const word = Math.floor(packed[i]! / MAX_KEYS);
      order[i] = packed[i]! - word * MAX_KEYS;
      if (i + 1 < end && packed[i + 1]! < (word + 1) * MAX_KEYS) continue;
      if (hasMoreBytes && i > tieStart) ranges.push(tieStart, i + 1, depth + 4);
      tieStart = i + 1;
    }
  }
  return order;
}

/**
 * Packs the four bytes at `depth` of each key of a range. If all of those keys have ended, they
 * differ at most in trailing zeros, so it packs their lengths instead and returns false.
 */
function pack(
  { bytes, starts, lengths }: Keys,
  order: Int32Array,
  packed: Float64Array,
  start: number,
  end: number,
  depth: number,
): boolean {
  let hasMoreBytes = false;
  for (let i = start; i < end; i += 1) {
    const index = order[i]!;
    const length = lengths[index]!;
    if (length > depth) hasMoreBytes = true;
    packed[i] = (wordAt(bytes, starts[index]!, length, depth) + 2 ** 31) * MAX_KEYS + index;
  }
  if (hasMoreBytes) return true;
  for (let i = start; i < end; i += 1) packed[i] = lengths[order[i]!]! * MAX_KEYS + order[i]!;
  return false;
}

function sortNumbers(numbers: Float64Array, start: number, end: number): void {
  let sortedEnd = start + 1;
  while (sortedEnd < end && numbers[sortedEnd - 1]! < numbers[sortedEnd]!) sortedEnd += 1;
  if (sortedEnd >= end) return;
  if (end - start > MAX_INSERTION_SORT) {
    numbers.subarray(start, end).sort();
    return;
  }
  for (let i = sortedEnd; i < end; i += 1) {
    const moving = numbers[i]!;
    let at = i;
    for (; at > start && numbers[at - 1]! > moving; at -= 1) numbers[at] = numbers[at - 1]!;
    numbers[at] = moving;
  }
}

/**
 * Packs four key bytes from offset `skip`, zero-padded, into a signed integer with the same order.
 */
export function wordAt(bytes: Uint8Array, start: number, length: number, skip: number): number {
  const at = start + skip;
  const left = length - skip;
  const first = left > 0 ? bytes[at]! << 24 : 0;
  const second = left > 1 ? bytes[at + 1]! << 16 : 0;
  const third = left > 2 ? bytes[at + 2]! << 8 : 0;
  const fourth = left > 3 ? bytes[at + 3]! : 0;
  return (first | second | third | fourth) ^ 0x8000_0000;
}
