/**
 * Sorts references to keys, three bytes at a time, without an object per key.
 *
 * The next bytes of each key and its reference are packed into one 64-bit integer, which the runtime
 * sorts natively. Each group of keys that agree on those bytes is then sorted by the following ones.
 *
 * Invariant: the keys of a pending group agree on their first `depth` bytes.
 */

/** Distinct keys in one array, each known by a 32-bit reference. */
export interface PackedKeys {
  readonly bytes: Uint8Array;
  startOf(reference: number): number;
  lengthOf(reference: number): number;
}

const DIGIT_BYTES = 3;
/** The positions of the halves of a 64-bit integer, which depend on the byte order. */
const HIGH = new Uint32Array(BigUint64Array.of(1n).buffer)[0]!;
const LOW = 1 - HIGH;

/** Sorts `references` in place. */
export function sortByKey(references: Uint32Array, keys: PackedKeys): void {
  const packed = new BigUint64Array(references.length);
  const halves = new Uint32Array(packed.buffer);
  const pending = references.length > 1 ? [{ start: 0, end: references.length, depth: 0 }] : [];
  for (let group = pending.pop(); group !== undefined; group = pending.pop()) {
    const { start, end, depth } = group;
    let isSorted = true;
    for (let at = start, previous = 0; at < end; at += 1) {
      const digit = digitOf(keys, references[at]!, depth);
      halves[2 * at + HIGH] = digit;
      halves[2 * at + LOW] = references[at]!;
      isSorted &&= previous <= digit;
      previous = digit;
    }
    // A prefix that all keys share needs no sorting.
    if (!isSorted) packed.subarray(start, end).sort();
    for (let at = start, first = start; at < end; at += 1) {
      references[at] = halves[2 * at + LOW]!;
      if (at + 1 < end && halves[2 * at + 2 + HIGH] === halves[2 * at + HIGH]) continue;
      if (at > first) pending.push({ start: first, end: at + 1, depth: depth + DIGIT_BYTES });
      first = at + 1;
    }
  }
}

/**
 * Packs the three bytes of a key from offset `depth` into a number that sorts as they do. Missing
 * bytes count as zeros. The lowest two bits say how many bytes are present, so that a key sorts
 * before a longer one that starts with it.
 */
function digitOf(keys: PackedKeys, reference: number, depth: number): number {
  const start = keys.startOf(reference) + depth;
  const count = Math.min(DIGIT_BYTES, keys.lengthOf(reference) - depth);
  let digit = 0;
  for (let at = 0; at < DIGIT_BYTES; at += 1) {
    digit = (digit << 8) | (at < count ? keys.bytes[start + at]! : 0);
  }
  return (digit << 2) | count;
}
