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
 * One key under which a local index lists a value. `indexKey` is encoded as in the index's entries,
 * where the record's key follows it.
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
   * Reads up to `limit` index entries that follow the position `after`. It returns fewer only at
   * the end of the interval. A record that a transaction is changing has the entries of both its
   * old and its new value.
   */
  read(page: {
    readonly after: Uint8Array | undefined;
    readonly limit: number;
    readonly reverse: boolean;
    readonly signal: AbortSignal;
  }): Promise<IndexPosition[]>;
  /**
   * Returns a token to compare with an earlier one. It changes whenever an entry is removed from
   * this part of the index, and may also change for other reasons.
   */
  removals(signal: AbortSignal): Promise<string>;
}

/**
 * What a sharded or indexed store offers to transactions.
 *
 * @private
 */
export interface TransactionHooks {
  /**
   * For each shard id, the prefix of the reserved keys that always stay in that shard. Such a key
   * can share a batch with the shard's other keys. It appears in no watch, and in no range beyond
   * its prefix. Once the shard is removed, calls on these keys reject with `KV_UNSUPPORTED`.
   */
  pinnedPrefixes(): ReadonlyMap<string, string>;
  /**
   * Makes the store return the provisional values (intents) of transactions to all callers from now
   * on. A layer above the store calls this if it handles intents for its own users.
   */
  showIntents?(): void;
  /** Reports a remote coordinator, which may have opened on another router of the store. */
  noteCoordinator?(): void;
  /** @param bounds `eq`, `prefix`, `gt`, `gte`, `lt` and `lte` of an index query */
  scanIndex?(index: string, bounds: object, signal: AbortSignal): Promise<IndexScan>;
  /**
   * The keys under which the local indexes would list this value. An index whose function rejects
   * the value contributes none.
   */
  indexKeys?(key: Uint8Array, value: Uint8Array): IndexedAs[];
  /**
   * Returns the scans that check a write for duplicates: one for each key of a unique index that
   * the value `after` has and `before` lacks. Call it after the transaction has written its intent,
   * when the store knows all the indexes that apply to that write.
   */
  uniqueScans?(key: Uint8Array, before: Uint8Array | undefined, after: Uint8Array): IndexScan[];
  /**
   * Promises that the transaction `id` will check its unique keys with `uniqueScans`. Until the
   * returned function is called, the store lets that transaction add keys to unique indexes. It
   * rejects such writes from everyone who has not made this promise.
   */
  admitUniqueKeys?(id: string): () => void;
}
