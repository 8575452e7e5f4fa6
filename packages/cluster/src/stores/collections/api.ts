/** The public interfaces of collections. */

import type { RunOptions } from '@ds/txn';
import type { CallOptions } from '../../interfaces/cluster.ts';
import type {
  StoreDefinition,
  StoreHandle,
  StoreSnapshotOptions,
  TtlOptions,
} from '../../interfaces/store.ts';
import type { CollectionDefinition } from './collection.ts';
import type { CollectionQuery, IndexShape, WholeKey } from './index-types.ts';

/** One record of a collection. */
export interface CollectionRecord<V> {
  /** Its key, without the collection's prefix. */
  readonly id: string;
  /** Its JSON value. */
  readonly value: V;
}

/** One page of records. */
export interface CollectionPage<V> {
  /** In the order of their ids or, for a query, of the index. */
  readonly records: CollectionRecord<V>[];
  /** Pass it as `cursor` for the next page. Absent on the last. */
  readonly cursor?: string;
}

/** Options of {@link CollectionReader.list}. */
export interface CollectionListOptions {
  /** Only the ids that start with this. @default '' */
  readonly prefix?: string | undefined;
  /** The most records in the page. It may have fewer if they are large. @default 100 */
  readonly limit?: number | undefined;
  /** Descending order. @default false */
  readonly reverse?: boolean | undefined;
  /** The `cursor` of the previous page. */
  readonly cursor?: string | undefined;
}

type UniqueName<Indexes> = {
  [Name in keyof Indexes]: Indexes[Name] extends { unique: true } ? Name : never;
}[keyof Indexes];

/** The reads of a collection: on the store, in a transaction, or in a snapshot. */
export interface CollectionReader<V, Indexes extends Record<string, IndexShape>> {
  /** Resolves with the value, or with undefined if there is no such record. */
  get(id: string): Promise<V | undefined>;
  /** Looks a record up by a unique index. */
  find<Name extends UniqueName<Indexes>>(
    index: Name,
    key: WholeKey<Indexes[Name]['key']>,
  ): Promise<CollectionRecord<V> | undefined>;
  /** Reads one page of an index. */
  query<Name extends keyof Indexes>(
    index: Name,
    query?: CollectionQuery<Indexes[Name]['key']>,
  ): Promise<CollectionPage<V>>;
  /** Reads one page in the order of the ids. */
  list(options?: CollectionListOptions): Promise<CollectionPage<V>>;
  /**
   * Counts all records, or those that match a query. It reads each of them. The count is of one
   * instant only in a transaction or a snapshot.
   */
  count(): Promise<number>;
  /** Counts the records that match a query. */
  count<Name extends keyof Indexes>(
    index: Name,
    query?: Omit<CollectionQuery<Indexes[Name]['key']>, 'limit' | 'cursor' | 'reverse'>,
  ): Promise<number>;
}

/** A collection on the store, or in a transaction. */
export interface Collection<V, Indexes extends Record<string, IndexShape>>
  extends CollectionReader<V, Indexes> {
  /** Creates or replaces a record. `ttlMs: null` stores it without the collection's default TTL. */
  put(
    id: string,
    value: V,
    options?: { readonly ttlMs?: TtlOptions['ttlMs'] | null },
  ): Promise<void>;
  /** Removes a record, if it exists. */
  delete(id: string): Promise<void>;
}

/** The definitions of {@link openCollections}, by name. */
export type CollectionDefinitions = Readonly<
  Record<string, { readonly options: object; readonly indexes: object }>
>;

/** Each collection of `Definitions`, under its name. */
export type CollectionsOf<Definitions, Writes extends boolean = true> = {
  readonly [Name in keyof Definitions]: Definitions[Name] extends CollectionDefinition<
    infer V,
    infer Indexes
  >
    ? Writes extends true
      ? Collection<V, Indexes>
      : CollectionReader<V, Indexes>
    : never;
};

/** The result of {@link openCollections}. */
export type Collections<Definitions> = CollectionsOf<Definitions> & {
  /** The store that holds the records, for counters, conditional writes and the change feed. */
  readonly store: StoreHandle<unknown>;
  /**
   * Runs `body` as one transaction over all collections. After a conflict it runs again. Pass `tx` as
   * the `transaction` of a queue, topic or saga to commit their work with the records.
   */
  transaction<T>(
    body: (
      tx: CollectionsOf<Definitions> & { readonly attempt: number; readonly signal: AbortSignal },
    ) => T | PromiseLike<T>,
    options?: RunOptions,
  ): Promise<T>;
  /** Takes a snapshot of all collections at one instant. */
  snapshot(
    options?: StoreSnapshotOptions,
  ): Promise<CollectionsOf<Definitions, false> & AsyncDisposable & { close(): Promise<void> }>;
};

/** Options of {@link openCollections}: the rest of the store's definition, and those of `store`. */
export interface OpenCollectionsOptions
  extends Pick<
      StoreDefinition,
      'replicas' | 'shards' | 'splitAt' | 'partitionDelimiter' | 'engine' | 'changes'
    >,
    CallOptions {
  /** `'single'` keeps one copy. @default 'raft' */
  readonly topology?: 'raft' | 'single' | undefined;
  /** Builds the indexes that an existing store lacks, and waits until they are ready. @default false */
  readonly buildIndexes?: boolean | undefined;
}
