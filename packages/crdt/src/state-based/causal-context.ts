/**
 * The causal context of a state: the set of dots that it has seen, including removed ones.
 *
 * A dot identifies one change as (replica, counter), with counters starting at 1. Consecutive dots
 * are stored as one range, so an up-to-date state has one range per replica and most deltas have
 * one in total. Removal needs no tombstones: a dot that is in the context but not in the store was
 * removed.
 *
 * Invariant: ranges are sorted by replica and counter, and a replica's ranges are not adjacent.
 * Cost, for n ranges: `has` and `next` O(log n); `add` O(log n) if it extends a range, else O(n).
 * Source: P. Almeida et al., "Delta state replicated data types", 2018, section 7.2.
 */

import type { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { malformed } from '../errors.ts';
import { type ReplicaId, readReplica } from './crdt.ts';
import { checkReplica } from './validators.ts';

/** The encoding multiplies a counter by two, which must remain a safe integer. */
export const MAX_COUNTER: number = 2 ** 52 - 1;
/** Numbers per range: replica, first counter, last counter. */
const FIELDS = 3;
const FIRST = 1;
const LAST = 2;
/** Up to this many ranges are inserted one by one; more are merged in one pass. */
const FEW = 4;

/**
 * The set of dots that a state has seen, stored as ranges. A dot identifies one change as (replica,
 * counter), with counters starting at 1.
 */
export class CausalContext {
  #ranges: number[] = [];

  /** Builds a context from a flat array of (replica, counter) pairs in any order. */
  static of(dots: readonly number[]): CausalContext {
    const context = new CausalContext();
    const [replica, counter] = dots as [number, number];
    // Nearly every delta has one dot, so allocate an array of the exact size.
    if (dots.length === 2) context.#ranges = [replica, counter, counter];
    else context.#addAll(dots, 2);
    return context;
  }

  /** Whether the dot has been seen. Cost: O(log ranges). */
  has(replica: ReplicaId, counter: number): boolean {
    const at = this.#rangeAt(replica, counter);
    return (
      at >= 0 && this.#ranges[at] === replica && counter <= (this.#ranges[at + LAST] as number)
    );
  }

  /** Returns the counter for the next change of `replica`. */
  next(replica: ReplicaId): number {
    checkReplica(replica);
    const at = this.#rangeAt(replica, Number.MAX_SAFE_INTEGER);
    return at >= 0 && this.#ranges[at] === replica ? (this.#ranges[at + LAST] as number) + 1 : 1;
  }

  /** Records a dot as seen. */
  add(replica: ReplicaId, counter: number): void {
    this.#addRange(replica, counter, counter);
  }

  /** Adds all dots of `other` in place. */
  absorb(other: CausalContext): void {
    const theirs = other.#ranges;
    if (theirs.length > FEW * FIELDS) {
      // Sort the ranges of both contexts together, so that every insertion is an append.
      const all = this.#ranges.concat(theirs);
      this.#ranges = [];
      this.#addAll(all, FIELDS);
      return;
    }
    for (let at = 0; at < theirs.length; at += FIELDS) {
      this.#addRange(
        theirs[at] as number,
        theirs[at + FIRST] as number,
        theirs[at + LAST] as number,
      );
    }
  }

  /** Returns an independent copy. */
  copy(): CausalContext {
    const copied = new CausalContext();
    copied.#ranges = this.#ranges.slice();
    return copied;
  }

  /**
   * Writes twice the number of ranges, plus 1 if `mark` is set, then the ranges. Omits single-dot
   * ranges that `shown` contains.
   */
  write(writer: ByteWriter, mark: boolean, shown: CausalContext): void {
    const written: number[] = [];
    for (let at = 0; at < this.#ranges.length; at += FIELDS) {
      const replica = this.#ranges[at] as number;
      const first = this.#ranges[at + FIRST] as number;
      const more = (this.#ranges[at + LAST] as number) - first;
      if (more > 0 || !shown.has(replica, first)) written.push(replica, first, more);
    }
    writer.integer((2 * written.length) / FIELDS + (mark ? 1 : 0));
    for (const number of written) writer.integer(number);
  }

  /** Reads a context and the `mark` flag that {@link write} stored with it. */
  static read(reader: ByteReader): { context: CausalContext; mark: boolean } {
    const context = new CausalContext();
    const head = reader.atMost(2 * reader.remaining + 1, 'a length');
    for (let rest = Math.floor(head / 2); rest > 0; rest -= 1) {
      const replica = readReplica(reader);
      const first = reader.atMost(MAX_COUNTER, 'a counter');
      const last = first + reader.atMost(MAX_COUNTER - first, 'a counter');
      const ranges = context.#ranges;
      const before = ranges.at(-FIELDS) ?? -1;
      const touches = replica === before && first <= (ranges.at(-1) as number) + 1;
      if (first === 0 || replica < before || touches) throw malformed('invalid causal context');
      ranges.push(replica, first, last);
    }
    return { context, mark: head % 2 === 1 };
  }

  /** Returns the offset of the last range that starts at or before a dot, or a negative number. */
  #rangeAt(replica: ReplicaId, counter: number): number {
    const ranges = this.#ranges;
    let low = 0;
    let high = ranges.length / FIELDS;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const id = ranges[FIELDS * middle] as number;
      const isAfter =
        id === replica ? (ranges[FIELDS * middle + FIRST] as number) > counter : id > replica;
      if (isAfter) high = middle;
      else low = middle + 1;
    }
    return FIELDS * (low - 1);
  }

  /** Adds a flat array of dots (`fields` is 2) or ranges (`fields` is 3). */
  #addAll(list: readonly number[], fields: number): void {
    for (const at of inOrder(list, fields)) {
      this.#addRange(
        list[at] as number,
        list[at + FIRST] as number,
        list[at + fields - 1] as number,
      );
    }
  }

  #addRange(replica: ReplicaId, first: number, last: number): void {
    const ranges = this.#ranges;
    let start = this.#rangeAt(replica, first);
    const touches =
      start >= 0 && ranges[start] === replica && (ranges[start + LAST] as number) >= first - 1;
    if (!touches) start += FIELDS;
    let end = start;
    let from = first;
    let to = last;
    // Merge the new range with every range that it overlaps or adjoins.
    while (
      end < ranges.length &&
      ranges[end] === replica &&
      (ranges[end + FIRST] as number) <= to + 1
    ) {
      from = Math.min(from, ranges[end + FIRST] as number);
      to = Math.max(to, ranges[end + LAST] as number);
      end += FIELDS;
    }
    if (end === start + FIELDS) {
      ranges[start + FIRST] = from;
      ranges[start + LAST] = to;
    } else if (start === ranges.length) ranges.push(replica, from, to);
    else ranges.splice(start, end - start, replica, from, to);
  }
}

/** Returns the offsets of the dots or ranges in a flat array, sorted by replica and counter. */
export function inOrder(list: readonly number[], fields = 2): number[] {
  const compare = (a: number, b: number): number =>
    (list[a] as number) - (list[b] as number) || (list[a + 1] as number) - (list[b + 1] as number);
  const places: number[] = [];
  let isSorted = true;
  for (let at = 0; at < list.length; at += fields) {
    if (at > 0 && compare(at - fields, at) > 0) isSorted = false;
    places.push(at);
  }
  return isSorted ? places : places.sort(compare);
}
