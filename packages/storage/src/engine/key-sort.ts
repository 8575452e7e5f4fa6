/**
 * Sorts byte strings without comparing them.
 *
 * The keys are ordered by a *word* of four bytes each, with a radix sort. Keys that tie are sorted
 * again by their next word. Unlike a comparison sort, this has few branches that the CPU mispredicts.
 *
 * Each long loop has a function of its own. V8 optimizes a rarely called function in the middle of
 * its first loop, and would discard that code again at each later loop that has not run yet.
 *
 * Cost: O(n) for each four bytes that it takes to tell the keys apart.
 * Source: McIlroy, Bostic and McIlroy, "Engineering Radix Sort" (1993).
 */

/** Up to this many words, an insertion sort is faster than counting their bytes. */
const MAX_INSERTION_SORT = 48;

/** Keys that are identified by numbers. */
export interface Keys {
  lengthOf(id: number): number;
  /** The {@link wordAt} offset `depth` of a key. */
  wordOf(id: number, depth: number): number;
}

/** The id of the key at each position, and the word by which it is being sorted. */
interface Positions {
  readonly ids: Int32Array;
  readonly words: Int32Array;
}

/** For each value of a byte, how many words have it, and then where the next of them goes. */
const buckets = /* @__PURE__ */ new Int32Array(256);

/**
 * Sorts `ids` by their keys, which must all share their first `sharedBytes` bytes. Equal keys keep
 * their order.
 */
export function sortKeys(ids: Int32Array, keys: Keys, sharedBytes: number): void {
  const positions = { ids, words: new Int32Array(ids.length) };
  const spare = { ids: new Int32Array(ids.length), words: new Int32Array(ids.length) };
  // The ranges that are left to sort. Recursion would overflow the stack on long keys.
  const ranges = [0, ids.length, sharedBytes];
  while (ranges.length > 0) {
    const depth = ranges.pop()!;
    const end = ranges.pop()!;
    const start = ranges.pop()!;
    // Keys that have all ended differ at most in trailing zeros, so their lengths order them.
    const haveEnded = loadWords(keys, positions, start, end, depth) <= depth;
    if (haveEnded) loadLengths(keys, positions, start, end);
    if (end - start <= MAX_INSERTION_SORT) insertionSort(positions, start, end);
    else radixSort(positions, spare, start, end);
    if (!haveEnded) pushTies(ranges, positions.words, start, end, depth + 4);
  }
}

/** Returns the length of the longest key. */
function loadWords(
  keys: Keys,
  { ids, words }: Positions,
  start: number,
  end: number,
  depth: number,
): number {
  let longest = 0;
  for (let i = start; i < end; i += 1) {
    longest = Math.max(longest, keys.lengthOf(ids[i]!));
    words[i] = keys.wordOf(ids[i]!, depth);
  }
  return longest;
}

function loadLengths(keys: Keys, { ids, words }: Positions, start: number, end: number): void {
  for (let i = start; i < end; i += 1) words[i] = keys.lengthOf(ids[i]!);
}

/** Adds each run of equal words to `ranges`. */
function pushTies(
  ranges: number[],
  words: Int32Array,
  start: number,
  end: number,
  depth: number,
): void {
  for (let i = start + 1, tieStart = start; i <= end; i += 1) {
    if (i < end && words[i] === words[tieStart]) continue;
    if (i - tieStart > 1) ranges.push(tieStart, i, depth);
    tieStart = i;
  }
}

function insertionSort({ ids, words }: Positions, start: number, end: number): void {
  for (let i = start + 1; i < end; i += 1) {
    const word = words[i]!;
    const id = ids[i]!;
    let at = i;
    for (; at > start && words[at - 1]! > word; at -= 1) {
      words[at] = words[at - 1]!;
      ids[at] = ids[at - 1]!;
    }
    words[at] = word;
    ids[at] = id;
  }
}

/** One stable pass for each byte in which the words differ, from the least significant one on. */
function radixSort(positions: Positions, spare: Positions, start: number, end: number): void {
  const differing = differingBits(positions.words, start, end);
  for (let shift = 0; shift < 32; shift += 8) {
    if (((differing >> shift) & 0xff) === 0) continue;
    countBytes(positions.words, start, end, shift);
    placeBuckets(start);
    distribute(positions, spare, start, end, shift);
    positions.ids.set(spare.ids.subarray(start, end), start);
    positions.words.set(spare.words.subarray(start, end), start);
  }
}

function differingBits(words: Int32Array, start: number, end: number): number {
  let bits = 0;
  for (let i = start + 1; i < end; i += 1) bits |= words[i]! ^ words[start]!;
  return bits;
}

function countBytes(words: Int32Array, start: number, end: number, shift: number): void {
  buckets.fill(0);
  for (let i = start; i < end; i += 1) buckets[byteOf(words[i]!, shift)]! += 1;
}

function placeBuckets(start: number): void {
  for (let byte = 0, next = start; byte < buckets.length; byte += 1) {
    const size = buckets[byte]!;
    buckets[byte] = next;
    next += size;
  }
}

function distribute(
  { ids, words }: Positions,
  target: Positions,
  start: number,
  end: number,
  shift: number,
): void {
  for (let i = start; i < end; i += 1) {
    const at = buckets[byteOf(words[i]!, shift)]!++;
    target.words[at] = words[i]!;
    target.ids[at] = ids[i]!;
  }
}

/** The key's byte at bit `shift` of a word. */
function byteOf(word: number, shift: number): number {
  return ((word ^ 0x8000_0000) >> shift) & 0xff;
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
