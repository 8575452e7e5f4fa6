/**
 * The checkpoint of a `Kv` follower. For each indexed key, it has a record with the index ids that
 * the key yielded, and a *stamp* (version and checksum) by which a later listing detects changes.
 *
 * Invariant: a key's record and its index entries change in one batch. If an id differs from its
 * key, another record names the key that owns the id. An id can then move between two keys,
 * whichever of their changes arrives first.
 *
 * A follower of a change feed also stores its position, in the same batch as the changes up to it.
 * It stores none while it lists all keys: it marks the keys seen only in memory, so after a crash
 * the listing must start again.
 *
 * Cost: a listing marks one bit of memory per key, and writes nothing for an unchanged key.
 */
import { toBase64Url } from '@ds/internal';
import type { Entry, Transaction } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import { borrow, commitWrites } from '../commit.ts';
import { decodeJson, encodeJson, SPACE, textOf } from '../encoding.ts';
import type { Prepared } from '../stored-index.ts';
import type { AnyIndex } from './follower.ts';

/**
 * A change to one key of the store that the index follows. If it has no stamp, the key was deleted,
 * or its value produces nothing to index.
 */
export interface SourceChange {
  readonly key: Uint8Array;
  readonly stamp?: string | undefined;
  readonly changes: readonly Prepared[];
  /** Of this change in a feed. */
  readonly position?: string | undefined;
}

interface FeedRecord {
  /** In base64url. */
  readonly prefix: string;
  readonly position: string;
}

interface KeyRecord {
  /** The key's bit in the marks of a listing. */
  readonly ordinal: number;
  readonly stamp: string;
  readonly ids: readonly unknown[];
}

/** Keeps each word a small integer, which a map stores without allocation. */
const WORD_BITS = 30;
const SWEEP_PAGE = 1_000;

export class KvCheckpoint {
  readonly #index: AnyIndex;
  readonly #prefix: string;
  readonly #feedKey: Uint8Array;
  #marks: Map<number, number> | undefined;

  constructor(index: AnyIndex, prefix: Uint8Array) {
    this.#index = index;
    this.#prefix = toBase64Url(prefix);
    this.#feedKey = index.keys.of(SPACE.feed);
  }

  /**
   * Returns the position in the change feed at which to resume. Undefined if there is none, or if
   * the index was built from another key prefix. The follower must then list the whole source.
   */
  position(): string | undefined {
    const stored = this.#index.store.get(this.#feedKey);
    const record = stored && decodeJson<FeedRecord>(stored);
    return record?.prefix === this.#prefix ? record.position : undefined;
  }

  /** `undefined` removes the position. */
  async savePosition(position: string | undefined): Promise<void> {
    const { store } = this.#index;
    const isSaved =
      position === undefined
        ? store.get(this.#feedKey) === undefined
        : position === this.position();
    if (!isSaved) await commitWrites(store, true, (tx) => this.#setPosition(tx, position), borrow);
  }

  #setPosition(tx: Transaction, position: string | undefined): void {
    if (position === undefined) tx.delete(this.#feedKey);
    else tx.put(this.#feedKey, encodeJson({ prefix: this.#prefix, position }));
  }

  get isListing(): boolean {
    return this.#marks !== undefined;
  }

  beginListing(): void {
    this.#marks = new Map();
  }

  /** Yields the recorded keys that the listing did not show. */
  async *endListing(): AsyncGenerator<Uint8Array> {
    const { store, keys } = this.#index;
    const marks = this.#marks;
    this.#marks = undefined;
    const prefix = keys.of(SPACE.sourceKey);
    for (let gt: Uint8Array | undefined = prefix; marks && gt;) {
      const page: Entry[] = [];
      // Asynchronous iteration lets an engine yield to the event loop.
      for await (const entry of store.range({ prefix, gt, limit: SWEEP_PAGE })) page.push(entry);
      for (const { key, value } of page) {
        const { ordinal } = decodeJson<KeyRecord>(value);
        const word = marks.get(Math.floor(ordinal / WORD_BITS)) ?? 0;
        if ((word & (1 << (ordinal % WORD_BITS))) === 0) yield key.subarray(keys.start);
      }
      gt = page[SWEEP_PAGE - 1]?.key;
    }
  }

  apply(tx: Transaction, batch: readonly SourceChange[]): void {
    const { keys } = this.#index;
    const updates: Prepared[] = [];
    for (const { key, stamp, changes } of batch) {
      const recordKey = keys.of(SPACE.sourceKey, key);
      const stored = tx.get(recordKey);
      const former = stored && decodeJson<KeyRecord>(stored);
      if (former) this.#mark(former.ordinal);
      if (former?.stamp === stamp) continue;
      for (const id of former?.ids ?? []) {
        if (this.release(tx, id, key)) updates.push({ id, entry: undefined });
      }
      if (stamp === undefined) {
        tx.delete(recordKey);
        continue;
      }
      for (const change of changes) {
        this.#claim(tx, change.id, key);
        updates.push(change);
      }
      const ordinal = former?.ordinal ?? this.#nextOrdinal(tx);
      this.#mark(ordinal);
      tx.put(recordKey, encodeJson({ ordinal, stamp, ids: changes.map(({ id }) => id) }));
    }
    this.#index.apply(tx, updates);
    const position = batch.findLast((change) => change.position !== undefined)?.position;
    if (position !== undefined && !this.isListing) this.#setPosition(tx, position);
  }

  /** Gives up `id`. Returns false if another key has claimed it since. */
  release(tx: Transaction, id: unknown, key: Uint8Array): boolean {
    const ownerKey = this.#ownerKey(id);
    const owner = tx.get(ownerKey);
    if (owner === undefined) return id === textOf(key);
    if (compareBytes(owner, key) !== 0) return false;
    tx.delete(ownerKey);
    return true;
  }

  #claim(tx: Transaction, id: unknown, key: Uint8Array): void {
    const ownerKey = this.#ownerKey(id);
    if (id !== textOf(key)) tx.put(ownerKey, key);
    else if (tx.get(ownerKey) !== undefined) tx.delete(ownerKey);
  }

  #ownerKey(id: unknown): Uint8Array {
    return this.#index.keys.of(SPACE.owner, JSON.stringify(id));
  }

  #nextOrdinal(tx: Transaction): number {
    const key = this.#index.keys.of(SPACE.follower);
    const stored = tx.get(key);
    const { next } = stored ? decodeJson<{ next: number }>(stored) : { next: 0 };
    tx.put(key, encodeJson({ next: next + 1 }));
    return next;
  }

  #mark(ordinal: number): void {
    const word = Math.floor(ordinal / WORD_BITS);
    this.#marks?.set(word, (this.#marks.get(word) ?? 0) | (1 << (ordinal % WORD_BITS)));
  }
}
