/**
 * Dotted version vector set (DVVSet): the concurrent versions (siblings) of one value under a
 * single clock.
 *
 * For each server, the set holds its write count and the values of its latest writes that have not
 * been superseded. The clock therefore grows with the number of servers, not of clients or
 * siblings. A write whose context covers all siblings replaces them all.
 *
 * Sets are immutable. Invariants: entries are strictly sorted by id, and an entry has no more
 * values than writes. Cost: O(servers + siblings) per operation.
 *
 * Sources: N. Preguiça et al., "Dotted Version Vectors", 2010; R. Gonçalves, P. S. Almeida et al.,
 * "Concise Server-Wide Causality Management for Eventually Consistent Data Stores", 2015.
 */
import { assertArgument, assertInstance, checkList } from '@ds/internal';
import { ClockError } from '../errors.ts';
import { checkCounter, checkReplicaId, MAX_REPLICAS, nextCounter } from '../replica-id.ts';
import { type Causality, causalityOf, LESS, MORE } from './causality.ts';
import { checkVector, VersionVector } from './version-vector.ts';

/** Maximum siblings per value. Without a limit, blind writes would add siblings indefinitely. */
export const MAX_SIBLINGS = 1_024;

/** One server's write count, and those of its writes that are still siblings. */
export interface SiblingEntry<V> {
  /** The server that coordinated the writes. */
  readonly id: string;
  /** The number of writes that the server has coordinated. */
  readonly counter: number;
  /** Newest first: `values[i]` belongs to write number `counter - i`. */
  readonly values: readonly V[];
}

/**
 * The immutable set of concurrent versions (siblings) of one value: a dotted version vector set.
 * Its clock grows with the number of servers, not of clients.
 *
 * @example
 * ```ts
 * const blind = new VersionVector();
 * const cart = SiblingSet.empty<string>().write('a', 'milk', blind).write('a', 'eggs', blind);
 * cart.values; // ['eggs', 'milk']
 * cart.write('a', 'milk, eggs', cart.join()).values; // ['milk, eggs']
 * ```
 */
export class SiblingSet<V> {
  /** Sorted by id. */
  readonly entries: readonly SiblingEntry<V>[];

  private constructor(entries: readonly SiblingEntry<V>[] = []) {
    assertArgument(Array.isArray(entries), 'use SiblingSet.from(entries)');
    this.entries = entries;
  }

  /** Returns the set of a value that was never written. */
  static empty<V>(): SiblingSet<V> {
    return new SiblingSet<V>([]);
  }

  /**
   * Creates a set from entries with distinct ids, as returned by {@link entries}.
   * @throws {RangeError} if an entry is inconsistent or duplicated
   */
  static from<V>(entries: Iterable<SiblingEntry<V>>): SiblingSet<V> {
    for (const entry of checkList(entries)) {
      assertArgument(
        Array.isArray(entry?.values),
        'an entry must have an id, a counter and an array of values',
      );
      checkReplicaId(entry.id);
      checkCounter(entry.counter);
    }
    const sorted = [...entries].sort((a, b) => (a.id < b.id ? -1 : 1));
    for (const [i, { id, counter, values }] of sorted.entries()) {
      const isCount = counter > 0 && counter >= values.length;
      if (!isCount || id === sorted[i - 1]?.id) {
        throw new RangeError(
          `invalid or duplicate entry ${JSON.stringify(id)} with ${counter} writes`,
        );
      }
    }
    return new SiblingSet(sorted);
  }

  /** All siblings, ordered by server and then newest first. */
  get values(): V[] {
    return this.entries.flatMap(({ values }) => values);
  }

  /** Returns the context that a reader of all siblings passes to its next write. */
  join(): VersionVector {
    return VersionVector.from(this.entries.map(({ id, counter }) => [id, counter]));
  }

  /**
   * Returns the set after a write at server `id`. The write supersedes the versions that `context`
   * covers; the others remain as siblings. Pass an empty vector for a blind write.
   * @throws {ClockError} `CLOCK_LIMIT` beyond 1,024 siblings
   */
  write(id: string, value: V, context: VersionVector): SiblingSet<V> {
    checkReplicaId(id);
    const read = [...checkVector(context)].map(([name, counter]) => ({
      id: name,
      counter,
      values: [],
    }));
    const kept = this.sync(new SiblingSet<V>(read)).entries;
    const own = kept.find((entry) => entry.id === id);
    const counter = nextCounter(own?.counter ?? 0);
    const written = { id, counter, values: [value, ...(own?.values ?? [])] };
    const others = kept.filter((entry) => entry !== own);
    return SiblingSet.#limited([...others, written].sort(byId));
  }

  /**
   * Merges the sets of two servers, keeping the siblings that neither has superseded.
   * @throws {ClockError} `CLOCK_LIMIT` beyond 1,024 siblings
   */
  sync(other: SiblingSet<V>): SiblingSet<V> {
    checkSiblings(other);
    const merged: SiblingEntry<V>[] = [];
    let i = 0;
    let j = 0;
    while (i < this.entries.length || j < other.entries.length) {
      const order = orderOf(this.entries[i], other.entries[j]);
      const ours = order <= 0 ? this.entries[i++] : undefined;
      const theirs = order >= 0 ? other.entries[j++] : undefined;
      const entry = ours && theirs ? mergeEntries(ours, theirs) : (ours ?? theirs);
      if (entry) merged.push(entry);
    }
    return SiblingSet.#limited(merged);
  }

  /** Compares the write histories of the two sets by inclusion. */
  compare(other: SiblingSet<V>): Causality {
    checkSiblings(other);
    let seen = 0;
    let i = 0;
    let j = 0;
    while (i < this.entries.length || j < other.entries.length) {
      const order = orderOf(this.entries[i], other.entries[j]);
      const ours = order <= 0 ? (this.entries[i++]?.counter ?? 0) : 0;
      const theirs = order >= 0 ? (other.entries[j++]?.counter ?? 0) : 0;
      if (ours !== theirs) seen |= ours < theirs ? LESS : MORE;
    }
    return causalityOf(seen);
  }

  /** Returns the entries, which {@link from} accepts. */
  toJSON(): readonly SiblingEntry<V>[] {
    return this.entries;
  }

  static #limited<V>(entries: readonly SiblingEntry<V>[]): SiblingSet<V> {
    let siblings = 0;
    for (const { values } of entries) siblings += values.length;
    if (siblings > MAX_SIBLINGS || entries.length > MAX_REPLICAS) {
      const limits = `${MAX_SIBLINGS} siblings and ${MAX_REPLICAS} servers`;
      throw new ClockError('CLOCK_LIMIT', `a value has at most ${limits}`);
    }
    return new SiblingSet(entries);
  }
}

function byId(a: { readonly id: string }, b: { readonly id: string }): number {
  if (a.id === b.id) return 0;
  return a.id < b.id ? -1 : 1;
}

/** Chooses which list a merge advances: the first (negative), second (positive) or both (0). */
function orderOf(a: { readonly id: string } | undefined, b: typeof a): number {
  if (a === undefined) return 1;
  return b === undefined ? -1 : byId(a, b);
}

/** Merges two entries of one server, keeping the writes that neither has superseded. */
function mergeEntries<V>(ours: SiblingEntry<V>, theirs: SiblingEntry<V>): SiblingEntry<V> {
  const newer = ours.counter >= theirs.counter ? ours : theirs;
  const older = newer === ours ? theirs : ours;
  const replaced = Math.max(
    newer.counter - newer.values.length,
    older.counter - older.values.length,
  );
  const left = Math.max(0, newer.counter - replaced);
  return left >= newer.values.length ? newer : { ...newer, values: newer.values.slice(0, left) };
}

export function checkSiblings(set: SiblingSet<unknown>): void {
  assertInstance(set, 'SiblingSet', 'sync');
}
