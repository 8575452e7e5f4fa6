/**
 * The writes of one attempt, as its own reads see them.
 *
 * A read sees exactly the writes that were made before its call, although it waits for the network
 * meanwhile. So the buffer numbers its writes, and a read remembers a number instead of a copy.
 *
 * Cost: O(log n) per write once a range or a query has needed the order, and for each of those the
 * writes that it passes. A transaction that alternates reads and writes is thus linear in its size.
 */
import { SortedKeys } from '@ds/internal';
import type { IndexConfig } from '../format/config.ts';
import type { Key, Span } from '../format/keys.ts';
import type { Mutation } from '../format/operations.ts';
import { pairedEntriesOf } from '../indexes/entries.ts';

export interface OwnEntry {
  readonly key: Key;
  readonly write: Mutation;
}

export class WriteBuffer {
  /** Every write, in order. Its length numbers the next. */
  readonly #log: Mutation[] = [];
  readonly #latest = new Map<Key, Mutation>();
  /** By key: the number of its first write. */
  readonly #firstWrites = new Map<Key, number>();
  /** The keys whose latest write is a put. */
  #puts: SortedKeys | undefined;
  /** By the id of the index. */
  #indexes: Map<number, OwnIndex> | undefined;

  /** The number of writes so far, which identifies the state of the buffer. */
  get count(): number {
    return this.#log.length;
  }

  get(key: Key): Mutation | undefined {
    return this.#latest.get(key);
  }

  /** The latest write of each key. */
  mutations(): Mutation[] {
    return [...this.#latest.values()];
  }

  add(write: Mutation): void {
    const { key, type } = write;
    const former = this.#latest.get(key);
    if (former === undefined) this.#firstWrites.set(key, this.count);
    if (type === 'put') this.#puts?.add(key);
    else if (former?.type === 'put') this.#puts?.delete(key);
    this.#latest.set(key, write);
    this.#log.push(write);
  }

  /** Whether one of the first `count` writes has replaced the stored item of `key`. */
  hides(key: Key, count: number): boolean {
    return (this.#firstWrites.get(key) ?? count) < count;
  }

  /** The first `limit` puts within `span`. */
  putsWithin(span: Span, reverse: boolean, limit: number): Mutation[] {
    this.#puts ??= new SortedKeys(
      this.mutations().flatMap(({ type, key }) => (type === 'put' ? key : [])),
    );
    return first(limit, this.#puts.within({ span, reverse })).map((key) => this.#latest.get(key)!);
  }

  /** The first `limit` entries within `span` that `index` has for the first `count` writes. */
  entriesWithin(
    index: IndexConfig,
    count: number,
    span: Span,
    reverse: boolean,
    limit: number,
  ): OwnEntry[] {
    this.#indexes ??= new Map();
    let own = this.#indexes.get(index.id);
    // A query that had to wait may come after a later one.
    if (own === undefined || own.count > count) own = new OwnIndex(index);
    this.#indexes.set(index.id, own);
    while (own.count < count) own.apply(this.#log[own.count]!);
    return own.within(span, reverse, limit);
  }
}

/** The entries of one index for a prefix of the writes. */
class OwnIndex {
  count = 0;
  readonly #index: IndexConfig;
  readonly #order = new SortedKeys([]);
  /** By entry and record. Until the commit, several records may have an entry of a unique index. */
  readonly #writes = new Map<Key, Map<Key, Mutation>>();
  readonly #entriesOfRecord = new Map<Key, readonly Key[]>();

  constructor(index: IndexConfig) {
    this.#index = index;
  }

  apply(write: Mutation): void {
    const { type, key: record, value } = write;
    this.count += 1;
    for (const entry of this.#entriesOfRecord.get(record) ?? []) {
      const writes = this.#writes.get(entry)!;
      writes.delete(record);
      if (writes.size === 0) this.#order.delete(entry);
    }
    const entries = pairedEntriesOf(this.#index, record, type === 'put' ? value : undefined);
    this.#entriesOfRecord.set(record, entries);
    for (const entry of entries) {
      this.#writes.set(entry, (this.#writes.get(entry) ?? new Map()).set(record, write));
      this.#order.add(entry);
    }
  }

  within(span: Span, reverse: boolean, limit: number): OwnEntry[] {
    return first(limit, this.#order.within({ span, reverse })).flatMap((key) =>
      Array.from(this.#writes.get(key)!.values(), (write) => ({ key, write })),
    );
  }
}

function first(limit: number, keys: Iterable<Key>): Key[] {
  const taken: Key[] = [];
  for (const key of keys) if (taken.push(key) >= limit) break;
  return taken;
}
