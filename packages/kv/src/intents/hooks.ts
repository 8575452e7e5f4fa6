/** What a sharded or indexed `Kv` offers to transactions, as its member `transactionHooks`. */

/**
 * An entry of an index. Entries sort by the bytes of `position`, which includes the record's key.
 *
 * @private
 */
export interface IndexPosition {
  readonly position: Uint8Array;
  readonly key: Uint8Array;
  readonly indexKey: readonly unknown[];
}

/**
 * A key of a local index that a value has, encoded as the start of its entry's position.
 *
 * @private
 */
export interface IndexedAs {
  readonly index: string;
  readonly indexKey: Uint8Array;
  readonly isUnique: boolean;
}

/**
 * An interval of a local index. All reads are linearizable.
 *
 * @private
 */
export interface IndexScan {
  readonly index: string;
  /** The bounds of its positions. */
  readonly interval?: { readonly gte: Uint8Array; readonly lt: Uint8Array };
  /** The entries within the interval that a record with this committed value has. */
  entriesOf(key: Uint8Array, value: Uint8Array): IndexPosition[];
  /**
   * Up to `limit` stored entries that follow `after`; fewer only at the end of the interval. A key
   * that holds an intent has the entries of both its values.
   */
  read(page: {
    readonly after: Uint8Array | undefined;
    readonly limit: number;
    readonly reverse: boolean;
    readonly signal: AbortSignal;
  }): Promise<IndexPosition[]>;
  /** A token that changes when an entry is removed from the interval, and may change otherwise. */
  removals(signal: AbortSignal): Promise<string>;
}

/**
 * What a sharded or indexed store offers to transactions.
 *
 * @private
 */
export interface TransactionHooks {
  /**
   * By shard: the prefix of the reserved keys that are pinned to it. They can share a batch with
   * the shard's other keys, never move, and appear in no other range and in no watch. Once the
   * shard is removed, calls on them reject with `KV_UNSUPPORTED`.
   */
  pinnedPrefixes(): ReadonlyMap<string, string>;
  /** From now on no call hides an intent, because the caller handles them for all its users. */
  showIntents?(): void;
  /** Reports a remote coordinator, which may have opened on another router of the store. */
  noteCoordinator?(): void;
  /** @param bounds `eq`, `prefix`, `gt`, `gte`, `lt` and `lte` of an index query */
  scanIndex?(index: string, bounds: object, signal: AbortSignal): Promise<IndexScan>;
  /** The keys that a value would have in the local indexes. An index that rejects it adds none. */
  indexKeys?(key: Uint8Array, value: Uint8Array): IndexedAs[];
  /**
   * One scan for each key of a unique index that `after` has and `before` lacks. Call it after the
   * intent is written, when the store knows all the indexes that apply to it.
   */
  uniqueScans?(key: Uint8Array, before: Uint8Array | undefined, after: Uint8Array): IndexScan[];
  /**
   * Promises that the transaction `id` will run `uniqueScans`. Until the returned function is called,
   * the store accepts its intents with new keys of a unique index. It rejects all others.
   */
  admitUniqueKeys?(id: string): () => void;
}
