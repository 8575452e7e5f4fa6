/**
 * Causal context: a set of updates that may have gaps. It consists of a version vector and a dot
 * cloud ("loose" dots) of updates received out of order. Dots move into the vector as gaps close.
 *
 * Delta-state CRDTs use it in place of tombstones: an element whose dot is in the context but which
 * is absent from the state has been removed.
 *
 * Invariant: no loose dot is covered by the vector or contiguous with it. Cost for n replicas:
 * `covers` and `add` O(log n); `merge` and `compare` O(n + loose dots). Source: P. S. Almeida, A.
 * Shoker, C. Baquero, "Delta State Replicated Data Types", 2018, section 7.2.
 */
import { assertInstance } from '@ds/internal';
import { ClockError } from '../errors.ts';
import { checkCounter, checkReplicaId } from '../replica-id.ts';
import { type Causality, causalityOf, LESS, MORE } from './causality.ts';
import type { Dot } from './dot.ts';
import { checkVector, VersionVector } from './version-vector.ts';

/** Maximum size of the dot cloud. */
export const MAX_LOOSE_DOTS: number = 2 ** 20;

/**
 * A mutable set of updates that may have gaps: a version vector plus the dots beyond it. Use
 * {@link CausalContext.clone} to take a snapshot.
 */
export class CausalContext {
  readonly #vector: VersionVector;
  readonly #loose = new Map<string, Set<number>>();
  #looseCount = 0;

  /** @param vector the initial contiguous updates; it is copied */
  constructor(vector: VersionVector = new VersionVector()) {
    this.#vector = checkVector(vector).clone();
  }

  /** A copy of the contiguous part. */
  get vector(): VersionVector {
    return this.#vector.clone();
  }

  /** Yields the dots beyond the contiguous part, in no particular order. */
  *loose(): IterableIterator<Dot> {
    for (const [id, counters] of this.#loose) for (const counter of counters) yield { id, counter };
  }

  /** Whether the update `counter` of `id` is in the set. */
  covers(id: string, counter: number): boolean {
    return this.#vector.covers(id, counter) || this.#loose.get(id)?.has(counter) === true;
  }

  /**
   * Adds the next update of the local replica `id` and returns its dot.
   * @throws {ClockError} `CLOCK_AMNESIA` if the context has a gap for `id`, which means that the
   *   replica has lost state
   */
  next(id: string): Dot {
    if (this.#loose.has(id)) {
      const gap = `the updates of ${JSON.stringify(id)} have a gap`;
      throw new ClockError('CLOCK_AMNESIA', `${gap}: its state was lost`);
    }
    return { id, counter: this.#vector.increment(id) };
  }

  /**
   * Adds one update and returns whether it is new.
   * @throws {ClockError} `CLOCK_LIMIT` beyond 2^20 loose dots
   */
  add(id: string, counter: number): boolean {
    if (this.covers(id, checkCounter(counter))) return false;
    if (counter === this.#vector.get(id) + 1) {
      this.#vector.advance(id, counter);
      this.#compact(id);
      return true;
    }
    if (this.#looseCount >= MAX_LOOSE_DOTS) {
      throw new ClockError('CLOCK_LIMIT', `a context has at most ${MAX_LOOSE_DOTS} loose dots`);
    }
    const loose = this.#loose.get(id);
    if (loose) loose.add(counter);
    else this.#loose.set(checkReplicaId(id), new Set([counter]));
    this.#looseCount += 1;
    return true;
  }

  /** Adds all updates of `other` and returns whether any was new. */
  merge(other: CausalContext): boolean {
    checkContext(other);
    let changed = this.#vector.merge(
      #vector in other ? other.#vector : (other as CausalContext).vector,
    );
    if (changed) for (const id of [...this.#loose.keys()]) this.#dropCovered(id);
    for (const { id, counter } of other.loose()) changed = this.add(id, counter) || changed;
    return changed;
  }

  /** Compares the two sets of updates by inclusion. */
  compare(other: CausalContext): Causality {
    checkContext(other);
    if (!(#vector in other)) {
      // It is of another copy of this package.
      const own = new CausalContext();
      own.merge(other);
      return this.compare(own);
    }
    let seen = 0;
    if (this.#lacks(other)) seen |= LESS;
    if (other.#lacks(this)) seen |= MORE;
    return causalityOf(seen);
  }

  /** Returns a copy that later changes do not affect. */
  clone(): CausalContext {
    const copy = new CausalContext(this.#vector);
    for (const [id, loose] of this.#loose) copy.#loose.set(id, new Set(loose));
    copy.#looseCount = this.#looseCount;
    return copy;
  }

  /** Returns the contiguous part and the loose dots as plain data. */
  toJSON(): { vector: Record<string, number>; loose: Dot[] } {
    return { vector: this.#vector.toJSON(), loose: [...this.loose()] };
  }

  #lacks(other: CausalContext): boolean {
    for (const [id, counter] of other.#vector) {
      for (let missing = this.#vector.get(id) + 1; missing <= counter; missing += 1) {
        if (!this.covers(id, missing)) return true;
      }
    }
    for (const { id, counter } of other.loose()) if (!this.covers(id, counter)) return true;
    return false;
  }

  #dropCovered(id: string): void {
    const loose = this.#loose.get(id) ?? new Set();
    const before = loose.size;
    const known = this.#vector.get(id);
    for (const counter of loose) if (counter <= known) loose.delete(counter);
    this.#looseCount -= before - loose.size;
    this.#compact(id);
  }

  /** Compacts the context by moving the now contiguous dots of `id` into the vector. */
  #compact(id: string): void {
    const loose = this.#loose.get(id);
    if (!loose) return;
    const before = loose.size;
    let known = this.#vector.get(id);
    while (loose.delete(known + 1)) known += 1;
    this.#vector.advance(id, known);
    this.#looseCount -= before - loose.size;
    if (loose.size === 0) this.#loose.delete(id);
  }
}

export function checkContext(context: CausalContext): void {
  assertInstance(context, 'CausalContext', 'loose');
}
