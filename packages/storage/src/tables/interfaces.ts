/** The calls of a table, as its users see them. */
import type { Field, Table, Tables } from './definition.ts';

/** Bounds on one field. They never match `null`. */
export type Between<Value> = {
  readonly [Side in 'gt' | 'gte' | 'lt' | 'lte']?: NonNullable<Value>;
};

/** The values of some fields, and bounds on the one that `orderBy` names. */
export type Where<Row> = { readonly [Name in Field<Row>]?: Row[Name] | null | Between<Row[Name]> };

/** The values of the fields of the key, or of a unique index. */
export type Identity<Row> = { readonly [Name in Field<Row>]?: Row[Name] };

/** The options of `find`. */
export interface FindOptions<Row> {
  /** Records are sorted by this field, and then by key. Only it can have bounds. @default the key */
  readonly orderBy?: Field<Row> | undefined;
  /** From the last record to the first. @default false */
  readonly reverse?: boolean | undefined;
  /** The most records to return. @default no limit */
  readonly limit?: number | undefined;
  /** The previous page's last record, or its key and its field of `orderBy`. It need not exist any more. */
  readonly after?: Identity<Row> | null | undefined;
}

/** Reads one table. */
export interface TableReader<Row> {
  /**
   * Returns the record with this key, or with these values in a unique index.
   * @throws {StorageError} `STORAGE_EXISTS` if several records that are older than the unique index
   *   have these values; `STORAGE_BUSY` if that index is not built yet
   */
  get(identity: Identity<Row>): Row | undefined;
  /**
   * Returns the matching records. The fields of `where`, followed by the field of the order, must be
   * an index or the start of the key, so it never scans the table.
   * @throws {TypeError} naming the index to add
   * @throws {StorageError} `STORAGE_BUSY` if the index is not built yet
   */
  find(where?: Where<Row>, options?: FindOptions<Row>): Row[];
}

/** Reads and writes one table in a transaction. */
export interface TableWriter<Row> extends TableReader<Row> {
  /**
   * Adds the record, or replaces the one with its key. If it throws, nothing has changed.
   * @throws {StorageError} `STORAGE_EXISTS` if another record has its values in a unique index;
   *   `STORAGE_BUSY` if that index is not built yet; `STORAGE_INVALID_KEY`, `STORAGE_INVALID_VALUE`
   */
  put(record: Row): void;
  /** Deletes the record that `get` would return, and returns whether there was one. */
  delete(identity: Identity<Row>): boolean;
}

/** The type of the records of a table. */
export type RowOf<T> = T extends Table<infer Row> ? Row : never;

/** All tables, for reading. */
export type TableReaders<T extends Tables> = { readonly [N in keyof T]: TableReader<RowOf<T[N]>> };

/** All tables, in a transaction. */
export type TableWriters<T extends Tables> = { readonly [N in keyof T]: TableWriter<RowOf<T[N]>> };

/** The tables of a store or of a Raft group. */
export interface TablesOptions<T extends Tables> {
  /** The results of `table`, by name. A table that is left out keeps its records. */
  readonly tables: T;
  /**
   * Handlers by table. A handler runs in the transaction that has just deleted an expired record, and
   * may put it back with a later time or none. If it throws, the record stays, and is tried again.
   * In a table without a handler, a record is absent as soon as its time has come.
   */
  readonly onExpire?: {
    readonly [N in keyof T]?: (db: TableWriters<T>, record: RowOf<T[N]>) => void;
  };
}
