/**
 * Intersects the sorted dictionary with the words within an edit distance. An edit inserts, deletes
 * or replaces a code point, or swaps two adjacent ones (optimal string alignment).
 *
 * Each row of the distance matrix belongs to a prefix of the term, so consecutive terms share their
 * first rows. Once a whole row exceeds the limit, no term with that prefix matches, and the search
 * seeks to the next prefix that can.
 */
import { termOf } from './terms.ts';

export class FuzzyWord {
  readonly #word: readonly number[];
  readonly #ascending: readonly number[];
  readonly #maxEdits: number;
  /**
   * The edit distance matrix. Row i holds the distances between the first i code points of
   * `#prefix` and each prefix of the searched word.
   */
  readonly #rows: Uint16Array[];
  readonly #prefix: number[] = [];
  /** The number of code points in `#prefix` whose rows are current, and within the limit. */
  #depth = 0;

  constructor(word: string, maxEdits: number) {
    this.#word = Array.from(word, (each) => each.codePointAt(0)!);
    this.#ascending = [...new Set(this.#word)].sort((a, b) => a - b);
    this.#maxEdits = maxEdits;
    this.#rows = [Uint16Array.from({ length: this.#word.length + 1 }, (_, at) => at)];
  }

  /**
   * Returns the edit distance of `candidate` if it is within the limit. Otherwise returns a later
   * term, to which the caller can skip in the sorted dictionary without missing a match.
   */
  test(candidate: string): number | string {
    let depth = 0;
    for (let at = 0; at < candidate.length; depth += 1) {
      const point = candidate.codePointAt(at)!;
      const isKnown = depth < this.#depth && this.#prefix[depth] === point;
      if (!isKnown && !this.#extend(depth, point))
        return this.#skip(candidate.slice(0, at), depth, point);
      at += point > 0xffff ? 2 : 1;
    }
    const distance = this.#rows[depth]![this.#word.length]!;
    return distance <= this.#maxEdits ? distance : `${termOf(candidate)}\x01`;
  }

  /**
   * Computes the next row of the distance matrix, for a term whose first `depth` code points are
   * followed by `point`. Returns whether a term that starts this way can still be within the
   * distance limit.
   */
  #extend(depth: number, point: number): boolean {
    const word = this.#word;
    const above = this.#rows[depth]!;
    const row = (this.#rows[depth + 1] ??= new Uint16Array(word.length + 1));
    const previous = depth > 0 ? this.#prefix[depth - 1]! : -1;
    let least = (row[0] = depth + 1);
    for (let at = 0; at < word.length; at += 1) {
      const replaced = above[at]! + (point === word[at] ? 0 : 1);
      const isSwap = at > 0 && point === word[at - 1] && previous === word[at];
      const swapped = isSwap ? this.#rows[depth - 1]![at - 1]! + 1 : replaced;
      row[at + 1] = Math.min(replaced, swapped, above[at + 1]! + 1, row[at]! + 1);
      least = Math.min(least, row[at + 1]!);
    }
    const isWithinLimit = least <= this.#maxEdits;
    this.#prefix[depth] = point;
    this.#depth = isWithinLimit ? depth + 1 : depth;
    return isWithinLimit;
  }

  /**
   * Returns the next term to seek to, after `prefix` followed by the code point `failed` has
   * exceeded the edit limit. Any other code point that is not in the search word would fail too, so
   * only the word's own greater code points are tried. If none fits, all terms with `prefix` are
   * skipped.
   */
  #skip(prefix: string, depth: number, failed: number): string {
    const next = this.#ascending.find((point) => point > failed && this.#extend(depth, point));
    if (next === undefined) return `${termOf(prefix)}\xff`;
    return termOf(prefix + String.fromCodePoint(next));
  }
}
