/**
 * Compares a list with the array that it must become, for reconciler.ts. It *matches* each value of
 * the array to the item that the value stands for, and changes nothing.
 *
 * A value without a match is an *arrival*, and an item without one is a *departure*.
 *
 * Cost: one comparison for each identical item at both ends, and O(n log n) for the n between them.
 */
import { countWhile } from '@ds/internal';
import { isCopyOf, type Plain } from '../../encoding/plain.ts';
import type { Item } from '../state/contents.ts';
import type { State } from '../state/state.ts';
import { idOf } from './item-id.ts';
import { isWhole, matchCopies } from './match-copies.ts';
import type { EditableList } from './reconciler.ts';

export class ListDiff {
  readonly list: EditableList;
  /** The list's values before the change, and after it. */
  readonly before: readonly unknown[];
  readonly after: readonly unknown[];
  /** The indexes of `after` between the identical ends. */
  readonly changed: readonly number[];
  /** The last item of the identical start, if any. */
  readonly previous: Item | undefined;

  /** The length of the identical start, and the items between the identical ends. */
  readonly #start: number;
  readonly #items: readonly Item[];
  /** For each matched index of `after`, the index in `before`. */
  readonly #matches: Map<number, number> = new Map();
  readonly #departures: Set<number>;

  constructor(list: EditableList, before: readonly unknown[], after: readonly unknown[]) {
    const { start, end } = identicalEnds(before, after);
    const count = before.length - start - end;
    this.list = list;
    this.before = before;
    this.after = after;
    this.changed = indexesFrom(start, after.length - start - end);
    this.previous = start > 0 ? list.itemsAt(start - 1, 1)[0] : undefined;
    this.#start = start;
    this.#items = count > 0 ? list.itemsAt(start, count) : [];
    this.#departures = new Set(indexesFrom(start, count));
  }

  /** The indexes of `after` that have no match yet. */
  get arrivals(): number[] {
    return this.changed.filter((index) => !this.#matches.has(index));
  }

  /** The indexes of `before` that have no match yet. */
  get departures(): number[] {
    return [...this.#departures];
  }

  /** Whether the list changes its length, or a matched item its index. */
  get isShifted(): boolean {
    if (this.before.length !== this.after.length) return true;
    return this.changed.some((index) => (this.#matches.get(index) ?? index) !== index);
  }

  /** Returns the item of a departure, or of any other index of `before` between the identical ends. */
  itemAt(oldIndex: number): Item {
    return this.#items[oldIndex - this.#start] as Item;
  }

  /** Returns the index in `before` of the match of `after[index]`, if it has one. */
  matchOf(index: number): number | undefined {
    return this.#matches.get(index);
  }

  /** Matches the objects that were read from an item, equal primitives, and then equal ids. */
  matchByIdentity(state: State): void {
    const { before, after } = this;
    if (this.list.keepIndexes?.(before, after)) {
      for (const index of this.changed) this.#match(index, index);
      return;
    }

    // Among equal primitives, prefer the one at the same index.
    if (before.length === after.length) {
      for (const index of this.changed) {
        if (before[index] === after[index]) this.#match(index, index);
      }
    }
    this.#matchByKey((value) => state.shownAs(value as object) ?? value, { mustBeUnique: false });
    this.#matchByKey(idOf, { mustBeUnique: true });
  }

  /** Matches some arrivals to the departures that they are edited copies of. */
  matchByContent(arrivals: readonly number[], departures: readonly number[]): void {
    const { before, after, list } = this;
    // Another id is another item, so content decides only if the id is missing or repeated.
    const ids = new Set(arrivals.map((index) => idOf(after[index]))).add(undefined);
    const isUnidentified = (oldIndex: number): boolean => ids.has(idOf(before[oldIndex]));

    const candidates = new Set(departures);
    const fitsInPlace = (index: number): boolean => {
      if (!candidates.has(index)) return false;
      const value = after[index];
      const old = before[index];
      if (isRenamed(value, old)) return true;
      if (before.length !== after.length || !isUnidentified(index)) return false;
      return !list.hasFields || isWhole(value, old);
    };

    // `matchCopies` serializes the whole list, so it gets only the arrivals that leave a choice.
    const isSingleEdit = arrivals.length === 1 && departures.length === 1;
    const copies = arrivals.filter(
      (index) => typeof after[index] === 'object' && !(isSingleEdit && fitsInPlace(index)),
    );
    const originals = departures.filter(isUnidentified);
    for (const [index, oldIndex] of matchCopies(after, copies, before, originals)) {
      this.#match(index, oldIndex);
    }

    for (const index of arrivals) if (fitsInPlace(index)) this.#match(index, index);
  }

  /**
   * Returns the matched indexes of `after` whose items need not move. They are a longest increasing
   * subsequence of the old indexes, so moving the others takes the fewest moves.
   */
  staying(): Set<number> {
    type Chain = { index: number; oldIndex: number; previous: Chain | undefined };
    // For each length, the increasing chain of that length that ends with the lowest old index.
    const chains: Chain[] = [];
    for (const index of this.changed) {
      const oldIndex = this.#matches.get(index);
      if (oldIndex === undefined) continue;
      const length = countWhile(chains, (chain) => chain.oldIndex < oldIndex);
      chains[length] = { index, oldIndex, previous: chains[length - 1] };
    }

    const staying = new Set<number>();
    for (let chain = chains.at(-1); chain; chain = chain.previous) staying.add(chain.index);
    return staying;
  }

  /** Matches arrivals and departures with equal keys, in order. Undefined is no key. */
  #matchByKey(keyOf: (value: unknown) => unknown, options: { mustBeUnique: boolean }): void {
    // The departures by key, descending, so that `pop` returns the earliest.
    const groups = new Map<unknown, number[]>();
    for (const oldIndex of this.departures.reverse()) {
      const key = keyOf(this.before[oldIndex]);
      if (key !== undefined && !groups.get(key)?.push(oldIndex)) groups.set(key, [oldIndex]);
    }

    for (const index of this.arrivals) {
      const group = groups.get(keyOf(this.after[index])) ?? [];
      const isAmbiguous = options.mustBeUnique && group.length > 1;
      if (group.length > 0 && !isAmbiguous) this.#match(index, group.pop() as number);
    }
  }

  /** Does nothing if either index has a match already. */
  #match(index: number, oldIndex: number): void {
    if (!this.#matches.has(index) && this.#departures.delete(oldIndex)) {
      this.#matches.set(index, oldIndex);
    }
  }
}

/** Whether `given` equals `shown` except for its id, as when a temporary id is replaced. */
function isRenamed(given: unknown, shown: unknown): boolean {
  const id = idOf(given);
  return id !== undefined && isCopyOf({ ...(shown as object), id } as Plain, given);
}

/** Counts the identical elements at the start of two arrays, and those at the end of the rest. */
function identicalEnds(
  before: readonly unknown[],
  after: readonly unknown[],
): { start: number; end: number } {
  // V8 reads a frozen array slowly, but spreads one quickly. `Object.is` is faster than `===` here.
  const a = [...before];
  const b = Object.isFrozen(after) ? [...after] : after;
  const most = Math.min(a.length, b.length);
  let start = 0;
  while (start < most && Object.is(a[start], b[start])) start += 1;
  let end = 0;
  while (end < most - start && Object.is(a[a.length - 1 - end], b[b.length - 1 - end])) end += 1;
  return { start, end };
}

function indexesFrom(start: number, count: number): number[] {
  return Array.from({ length: count }, (_, nth) => start + nth);
}
