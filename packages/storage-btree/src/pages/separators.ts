/**
 * The separator keys of a branch as numbers, which route a point read without a look at the page.
 *
 * A branch's first key is only its lower bound, and empty in the root, so the page's prefix is often
 * shorter than that of the other keys. Each number holds the six bytes after the longer prefix.
 *
 * Cost: 8 bytes per child. Source: normalized keys, Graefe, "Modern B-Tree Techniques" (2011).
 */
const WORD_BYTES = 6;

export class Separators {
  readonly #prefix: Uint8Array;
  readonly #words: Float64Array;

  /** The branch must have at least two children. */
  constructor(branch: { readonly count: number; key(index: number): Uint8Array }) {
    const first = branch.key(1);
    const last = branch.key(branch.count - 1);
    let shared = 0;
    while (shared < first.length && first[shared] === last[shared]) shared += 1;
    this.#prefix = first.slice(0, shared);
    this.#words = new Float64Array(branch.count);
    for (let index = 1; index < branch.count; index += 1) {
      this.#words[index] = wordAt(branch.key(index), shared);
    }
  }

  /** The index of the child whose range contains `key`, or -1 if only the full keys can tell. */
  childFor(key: Uint8Array): number {
    const prefix = this.#prefix;
    const words = this.#words;
    if (key.length < prefix.length) return -1;
    for (let i = 0; i < prefix.length; i += 1) {
      if (key[i] !== prefix[i]) return key[i]! < prefix[i]! ? 0 : words.length - 1;
    }
    const word = wordAt(key, prefix.length);
    let index = 0;
    // Branchless, because the processor would mispredict half of the comparisons.
    for (let left = words.length; left > 1;) {
      const half = left >> 1;
      index += half & -Number(words[index + half]! <= word);
      left -= half;
    }
    return words[index] === word ? -1 : index;
  }
}

/** Packs key bytes from `start`, zero-padded, into a number that preserves their order. */
function wordAt(key: Uint8Array, start: number): number {
  let word = 0;
  for (let at = start; at < start + WORD_BYTES; at += 1) {
    word = word * 256 + (at < key.length ? key[at]! : 0);
  }
  return word;
}
