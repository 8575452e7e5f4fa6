/**
 * The locks of the prepared transactions of one shard, kept apart from the values as in TiKV's lock
 * column. They are derived from the transactions' records, and rebuilt from those at start-up.
 *
 * A *part* is the share of a transaction that one shard receives in one operation. While it is
 * prepared, it holds exclusive locks on the keys that it writes, and shared locks on the keys and
 * ranges that it has read.
 * Cost of a check for conflicts: one lookup per key, and one pass over the locks for all ranges.
 */

import { contains, type Key, SPACE, type Span } from '../format/keys.ts';
import { type Commit, type Transaction, UNCHECKED } from '../format/operations.ts';
import { SpanSet } from '../format/span-set.ts';
import { assert } from '../invariant.ts';

/** What an operation touches on one shard, with the entries of local indexes. */
export interface Footprint {
  readonly reads: readonly Key[];
  readonly spans: readonly Span[];
  readonly writes: readonly Key[];
}

export interface Prepared {
  /** The key of its record. */
  readonly key: Key;
  readonly transaction: Transaction;
  readonly commit: Commit;
  readonly footprint: Footprint;
  /** It will commit with this version or a higher one. */
  readonly version: number;
  /** The leader's clock at the prepare, from which its TTLs count. */
  readonly timeMs: number;
}

/** The barrier of coordinator/cut.ts reads nothing, and only keeps later writes out. */
export function isBarrier({ spans, checks, writes }: Commit): boolean {
  return checks.length + writes.length === 0 && spans.every(({ count }) => count === UNCHECKED);
}

export class Locks {
  /** By the key of the record. */
  readonly prepared: Map<Key, Prepared> = new Map();
  readonly #writers = new Map<Key, Prepared>();
  /** The keys that several parts of one transaction write, as the parts of a large append do. */
  readonly #coWriters = new Map<Key, Set<Prepared>>();
  readonly #readers = new Map<Key, Prepared[]>();
  readonly #withSpans = new Set<Prepared>();

  get isEmpty(): boolean {
    return this.prepared.size === 0;
  }

  add(prepared: Prepared): void {
    const { reads, spans, writes } = prepared.footprint;
    assert(!this.prepared.has(prepared.key), 'a part is prepared at most once');
    this.prepared.set(prepared.key, prepared);
    for (const key of writes) {
      const holder = this.#writers.get(key);
      assert(
        holder === undefined || holder.transaction.id === prepared.transaction.id,
        'at most one transaction holds the write lock of a key',
      );
      if (holder !== undefined && holder !== prepared) {
        this.#coWriters.set(key, (this.#coWriters.get(key) ?? new Set([holder])).add(prepared));
      }
      this.#writers.set(key, prepared);
    }
    for (const key of reads) this.#readers.set(key, [...(this.#readers.get(key) ?? []), prepared]);
    if (spans.length > 0) this.#withSpans.add(prepared);
  }

  remove(prepared: Prepared): void {
    const { reads, writes } = prepared.footprint;
    assert(this.prepared.delete(prepared.key), 'only a prepared part releases locks');
    for (const key of writes) this.#unlockWrite(key, prepared);
    for (const key of reads) {
      const others = this.#readers.get(key)?.filter((each) => each !== prepared) ?? [];
      if (others.length === 0) this.#readers.delete(key);
      else this.#readers.set(key, others);
    }
    this.#withSpans.delete(prepared);
  }

  /** A key stays locked until the last part that writes it is resolved. */
  #unlockWrite(key: Key, prepared: Prepared): void {
    const holders = this.#coWriters.size > 0 ? this.#coWriters.get(key) : undefined;
    holders?.delete(prepared);
    const next = holders?.values().next().value;
    if (next !== undefined) {
      this.#writers.set(key, next);
      return;
    }
    this.#writers.delete(key);
    if (holders) this.#coWriters.delete(key);
  }

  /** The parts that will write `target` if they commit. */
  writersOf(target: Key | Span): Prepared[] {
    if (typeof target === 'string') {
      const writer = this.#writers.get(target);
      return writer === undefined ? [] : [writer];
    }
    const writers = new Set<Prepared>();
    for (const [key, writer] of this.#writers) if (contains(target, key)) writers.add(writer);
    return [...writers];
  }

  /** Whether a transaction other than `id` holds a conflicting lock. */
  conflictsWith({ reads, spans, writes }: Footprint, id?: string): boolean {
    if (this.isEmpty) return false;
    const isOther = (holder: Prepared | undefined): boolean =>
      holder !== undefined && holder.transaction.id !== id;
    // A read conflicts with a prepared write. That transaction may be committed already, in which
    // case the value that was read is no longer current.
    for (const key of reads) if (isOther(this.#writers.get(key))) return true;
    // The same holds for a range that contains a prepared write, also of a key that is new.
    if (spans.length > 0) {
      const read = SpanSet.of(spans);
      for (const [key, writer] of this.#writers) if (isOther(writer) && read.has(key)) return true;
    }
    for (const key of writes) {
      // Two prepared writes of a key could be applied in either order. A write of a key that a
      // prepared part has read would change that read after it was validated.
      if (isOther(this.#writers.get(key)) || this.#readers.get(key)?.some(isOther)) return true;
    }
    // So would a write into a range that a prepared part has read: it would be a phantom.
    for (const holder of this.#withSpans) {
      if (!isOther(holder)) continue;
      if (SpanSet.of(holder.footprint.spans).hasAny(writes)) return true;
      // A barrier locks the range of data keys, which does not include appends to the outbox. They
      // must wait too, or a backup could contain only some of the jobs of a transaction.
      if (isBarrier(holder.commit) && writes.some((key) => key[0] === SPACE.append)) return true;
    }
    return false;
  }
}
