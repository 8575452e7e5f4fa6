/**
 * Version vector: for each replica, the number of consecutive updates known from it.
 *
 * A vector is a sorted, immutable id array with a parallel counter array. Id arrays are shared by
 * clones, by vectors found to have equal ids, and by consecutively decoded vectors with equal ids.
 * Vectors of one cluster therefore soon share one array, and comparing them is a loop over numbers.
 *
 * Invariants: ids are strictly sorted by UTF-16 code units. Counters range from 1 to 2^53 - 1; a
 * replica without updates has no entry. Cost for n replicas: `get`, `covers` and `increment` O(log
 * n); adding a replica, `compare` and `merge` O(n). `compare` never allocates, and `merge` only if
 * the id arrays are not shared yet.
 *
 * Source: D. S. Parker et al., "Detection of Mutual Inconsistency in Distributed Systems", 1983.
 */
import { assertInstance, checkList } from '@ds/internal';
import { ClockError } from '../errors.ts';
import { checkCounter, checkReplicaId, MAX_REPLICAS, nextCounter } from '../replica-id.ts';
import { BOTH, type Causality, causalityOf, LESS, MORE } from './causality.ts';

/** The id array shared by all empty vectors. */
const NO_IDS: readonly string[] = [];
/** The id array of the last vector built by `from`, which the next one reuses if it is equal. */
let latest = NO_IDS;

/** Consecutive updates of one replica, with counters `from` to `to` inclusive. */
export interface DotRange {
  /** The replica that made the updates. */
  readonly id: string;
  /** The first counter of the range. */
  readonly from: number;
  /** The last counter of the range. */
  readonly to: number;
}

/**
 * For each replica, the number of consecutive updates known from it. A vector is mutable; use
 * {@link VersionVector.clone} to take a snapshot.
 */
export class VersionVector implements Iterable<[id: string, counter: number]> {
  #ids: readonly string[] = NO_IDS;
  #counters: number[] = [];

  /** Creates a vector from entries in any order. For a repeated id, the largest counter wins. */
  static from(entries: Iterable<readonly [id: string, counter: number]>): VersionVector {
    const vector = new VersionVector();
    const largest = new Map<string, number>();
    for (const entry of checkList(entries)) {
      const [id, counter] = checkList(entry);
      if (checkCounter(counter) > (largest.get(checkReplicaId(id)) ?? 0)) largest.set(id, counter);
    }
    checkSize(largest.size);
    const ids = [...largest.keys()].sort();
    if (ids.length !== latest.length || ids.some((id, i) => id !== latest[i])) latest = ids;
    vector.#ids = latest;
    vector.#counters = latest.map((id) => largest.get(id)!);
    return vector;
  }

  /** Number of replicas with at least one update. */
  get size(): number {
    return this.#ids.length;
  }

  /** Returns the counter of `id`, or 0 for an unknown replica. */
  get(id: string): number {
    return this.#counters[this.#find(id)] ?? 0;
  }

  /** Whether the update `counter` of `id` is known. */
  covers(id: string, counter: number): boolean {
    return this.get(id) >= (typeof counter === 'number' ? counter : checkCounter(counter));
  }

  /**
   * Adds the next update of `id` and returns its counter.
   * @throws {ClockError} `CLOCK_EXHAUSTED`, `CLOCK_LIMIT` for too many replicas.
   */
  increment(id: string): number {
    const next = nextCounter(this.get(id));
    this.advance(id, next);
    return next;
  }

  /**
   * Adds all updates of `id` up to `counter` and returns whether any was new.
   * @throws {ClockError} `CLOCK_LIMIT` beyond 65,536 replicas
   * @throws {RangeError} if the id or counter is invalid
   */
  advance(id: string, counter: number): boolean {
    const at = this.#find(id);
    if (at >= 0) {
      if (checkCounter(counter) <= this.#counters[at]!) return false;
      this.#counters[at] = counter;
      return true;
    }
    checkReplicaId(id);
    if (checkCounter(counter) === 0) return false;
    checkSize(this.size + 1);
    this.#ids = this.#ids.toSpliced(~at, 0, id);
    this.#counters.splice(~at, 0, counter);
    return true;
  }

  /** Compares the two sets of updates by inclusion. */
  compare(other: VersionVector): Causality {
    other = checkVector(other);
    if (this.#ids !== other.#ids) return this.#compareWithDifferentIds(other);

    const ours = this.#counters;
    const theirs = other.#counters;
    let seen = 0;
    for (let i = 0; i < ours.length; i += 1) {
      const difference = ours[i]! - theirs[i]!;
      if (difference !== 0) seen |= difference < 0 ? LESS : MORE;
    }
    return causalityOf(seen);
  }

  /** Takes the pointwise maximum in place and returns whether this vector changed. */
  merge(other: VersionVector): boolean {
    other = checkVector(other);
    if (this.#ids !== other.#ids) return this.#mergeWithDifferentIds(other);

    const ours = this.#counters;
    const theirs = other.#counters;
    let changed = false;
    for (let i = 0; i < ours.length; i += 1) {
      if (theirs[i]! <= ours[i]!) continue;
      ours[i] = theirs[i]!;
      changed = true;
    }
    return changed;
  }

  /** Returns the pointwise minimum as a new vector: the updates that both contain. */
  meet(other: VersionVector): VersionVector {
    checkVector(other);
    const common = new VersionVector();
    for (const [id, counter] of this) common.advance(id, Math.min(counter, other.get(id)));
    return common;
  }

  /** Returns the updates that this vector has and `other` lacks, sorted by id. */
  since(other: VersionVector): DotRange[] {
    checkVector(other);
    const ranges: DotRange[] = [];
    for (const [id, to] of this) {
      const from = other.get(id) + 1;
      if (from <= to) ranges.push({ id, from, to });
    }
    return ranges;
  }

  /** Returns a copy that later changes do not affect. */
  clone(): VersionVector {
    const copy = new VersionVector();
    copy.#ids = this.#ids;
    copy.#counters = this.#counters.slice();
    return copy;
  }

  /** Yields the entries sorted by id. */
  *[Symbol.iterator](): IterableIterator<[id: string, counter: number]> {
    for (let i = 0; i < this.#ids.length; i += 1) yield [this.#ids[i]!, this.#counters[i]!];
  }

  /** `{ id: counter }`. */
  toJSON(): Record<string, number> {
    return Object.fromEntries(this);
  }

  /** Returns the index of `id`, or the bitwise complement of its insertion point. */
  #find(id: string): number {
    if (typeof id !== 'string') checkReplicaId(id);
    const ids = this.#ids;
    let low = 0;
    let high = ids.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const found = ids[middle]!;
      if (found === id) return middle;
      if (found < id) low = middle + 1;
      else high = middle;
    }
    return ~low;
  }

  #compareWithDifferentIds(other: VersionVector): Causality {
    const ids = this.#ids;
    const otherIds = other.#ids;
    let i = 0;
    let j = 0;
    let seen = 0;
    while (i < ids.length && j < otherIds.length && seen !== BOTH) {
      if (ids[i] === otherIds[j]) {
        const difference = this.#counters[i++]! - other.#counters[j++]!;
        if (difference !== 0) seen |= difference < 0 ? LESS : MORE;
      } else if (ids[i]! < otherIds[j]!) {
        seen |= MORE;
        i += 1;
      } else {
        seen |= LESS;
        j += 1;
      }
    }
    // The id arrays matched entry by entry, so share one of them.
    if (i === j && i === ids.length && j === otherIds.length) other.#ids = ids;
    if (i < ids.length) seen |= MORE;
    if (j < otherIds.length) seen |= LESS;
    return causalityOf(seen);
  }

  #mergeWithDifferentIds(other: VersionVector): boolean {
    const ids: string[] = [];
    const counters: number[] = [];
    let i = 0;
    let j = 0;
    let changed = false;
    while (i < this.#ids.length || j < other.#ids.length) {
      const ours = this.#ids[i];
      const theirs = other.#ids[j];
      const id = theirs === undefined || (ours !== undefined && ours < theirs) ? ours! : theirs;
      const counter = ours === id ? this.#counters[i++]! : 0;
      const otherCounter = theirs === id ? other.#counters[j++]! : 0;
      if (otherCounter > counter) changed = true;
      ids.push(id);
      counters.push(Math.max(counter, otherCounter));
    }

    checkSize(ids.length);
    // Prefer an existing id array, because other vectors probably share it.
    const known = ids.length === this.#ids.length ? this.#ids : ids;
    this.#ids = ids.length === other.#ids.length ? other.#ids : known;
    this.#counters = counters;
    return changed;
  }
}

/**
 * Checks the type of a vector, and converts one of another copy of this package. The JIT compiler
 * removes the check once it knows the types.
 */
export function checkVector(vector: VersionVector): VersionVector {
  if (vector?.constructor === VersionVector) return vector;
  assertInstance(vector, 'VersionVector', 'meet');
  return VersionVector.from(vector);
}

function checkSize(size: number): void {
  if (size <= MAX_REPLICAS) return;
  throw new ClockError('CLOCK_LIMIT', `a vector names at most ${MAX_REPLICAS} replicas`);
}
