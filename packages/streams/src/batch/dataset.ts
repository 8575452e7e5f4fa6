/**
 * Datasets: immutable descriptions of how rows are computed from inputs. Nothing runs here.
 *
 * A dataset's `lineage` is a graph of plain objects, so a job file may import another copy of this
 * package than the program that runs it.
 */
import {
  anyOf,
  argument,
  checkOptions,
  type Fields,
  flag,
  integer,
  name as nameKind,
  oneOf,
  recordOf,
  required,
  show,
  syncFunction,
  text,
  type Validator,
  validator,
} from '@ds/internal';
import { ENCODING } from '@ds/internal/records';
import type { Key } from './keys.ts';

/**
 * A file format: `'jsonl'` also has the extension `.ndjson`, and `'json'` is an array of objects.
 */
export type Format = 'csv' | 'tsv' | 'jsonl' | 'json' | 'parquet';
/**
 * The declared type of a column, and how it is read from text. An empty cell is `null`, except in a
 * string column.
 *
 * - `'string'`: as written. An empty cell is `''`.
 * - `'number'`: `12`, `-1.5` or `2e3`. Grouped digits, units, and integers beyond 2^53 are
 *   rejected; read those as strings. `1.234` in a file with semicolons needs `decimalSeparator`.
 * - `'boolean'`: `true`, `t`, `yes`, `1` and their opposites, in any case.
 * - `'timestamp'`: ISO 8601, as milliseconds since 1970. A time without an offset is UTC.
 *   `01/02/2024` and other local forms are rejected.
 */
export type ColumnType = 'string' | 'number' | 'boolean' | 'timestamp';
/** The type of each column, by name. */
export type ColumnTypes = Readonly<Record<string, ColumnType>>;
/**
 * How a join brings its sides together:
 *
 * - `'sort-merge'`: Both sides are partitioned, and sorted by the hash of the key. Use it when both
 *   sides are large. The rows of one key need not fit in memory.
 * - `'partitioned'`: Both sides are partitioned, and each right partition becomes a hash table. One
 *   that exceeds `memoryBytes` is sorted and merged instead. Use it when the right side is the
 *   smaller.
 * - `'broadcast'`: Every task holds the whole right side, and the left is not shuffled. Only
 *   `'inner'` and `'left'`. Use it when the right side fits in `memoryBytes`.
 */
export type JoinStrategy = 'sort-merge' | 'broadcast' | 'partitioned';
export type JoinKind = 'inner' | 'left' | 'right' | 'full';
/** The name of a field, or a function of the row. */
export type KeyOf<Row> = (keyof Row & string) | ((row: Row) => Key);

/** The options of {@link dataset}. */
export interface InputOptions {
  /**
   * The format of the input's files.
   * @default given by the extension of each file
   */
  readonly format?: Format | undefined;
  /**
   * The columns to read, and their types. Required for CSV and TSV. Names match regardless of case
   * and surrounding spaces.
   * @default all
   */
  readonly columns?: ColumnTypes | undefined;
  /** Without a header, `columns` must list all columns of a CSV or TSV file. @default true */
  readonly header?: boolean | undefined;
  /** Reads CSV or TSV rows that equal the header as data, instead of skipping them. @default false */
  readonly keepRepeatedHeaders?: boolean | undefined;
  /**
   * The encoding of text files, such as `'windows-1252'` or `'utf-16le'`: any label of `TextDecoder`.
   * @default the run's `encoding`
   */
  readonly encoding?: string | undefined;
  /** Of numbers that are written as text. @default '.' */
  readonly decimalSeparator?: '.' | ',' | undefined;
  /** The cell that stands for `null`, such as `'NA'`. @default none */
  readonly nullText?: string | undefined;
}

/** The options of {@link Dataset.join}. */
export interface DatasetJoinOptions<Left, Right, Kind extends JoinKind = JoinKind> {
  /** The key of both sides, or the left key and the right key. */
  readonly on: (KeyOf<Left> & KeyOf<Right>) | readonly [KeyOf<Left>, KeyOf<Right>];
  /**
   * `'inner'`, `'left'`, `'right'` or `'full'`. A missing side is `null`.
   * @default 'inner'
   */
  readonly type?: Kind | undefined;
  /**
   * How the sides are brought together.
   * @default 'sort-merge'
   */
  readonly strategy?: JoinStrategy | undefined;
}

/** A row of {@link Dataset.join}. The side without a match is `null`. */
export type JoinedRow<Left, Right, Kind extends JoinKind> = [
  left: Kind extends 'right' | 'full' ? Left | null : Left,
  right: Kind extends 'left' | 'full' ? Right | null : Right,
];

export type RowFunction = (row: unknown) => unknown;
export type Reducer = (earlier: unknown, later: unknown) => unknown;
export type KeySelector = string | RowFunction;

export interface JoinLineage {
  readonly kind: 'join';
  readonly parent: Lineage;
  readonly right: Lineage;
  readonly on: readonly [KeySelector, KeySelector];
  readonly type: JoinKind;
  readonly strategy: JoinStrategy;
}

export type Lineage =
  | { readonly kind: 'input'; readonly name: string; readonly options: InputOptions }
  | {
      readonly kind: 'map' | 'filter' | 'flatMap';
      readonly parent: Lineage;
      readonly call: RowFunction;
    }
  | { readonly kind: 'reduceByKey'; readonly parent: Lineage; readonly reduce: Reducer }
  | {
      readonly kind: 'sortBy';
      readonly parent: Lineage;
      readonly key: KeySelector;
      readonly descending: boolean;
    }
  | { readonly kind: 'union'; readonly parents: readonly Lineage[] }
  | { readonly kind: 'distinct'; readonly parent: Lineage; readonly key: KeySelector | undefined }
  | { readonly kind: 'limit'; readonly parent: Lineage; readonly count: number }
  | JoinLineage;

/**
 * Rows, and the operations that derive other rows from them. Functions must be synchronous, may be
 * called again for the same row after a failure, and must not modify a row that they have returned.
 */
export interface Dataset<Row = unknown> {
  /**
   * How the rows are computed. Not part of the public API.
   * @private
   */
  readonly lineage: unknown;
  /** Replaces each row with the result of `transform`. */
  map<const Result>(transform: (row: Row) => Result): Dataset<Result>;
  /** Keeps the rows for which `keep` returns a truthy value. */
  filter(keep: (row: Row) => unknown): Dataset<Row>;
  /** Replaces each row with the elements of any iterable. */
  flatMap<const Result>(expand: (row: Row) => Iterable<Result>): Dataset<Result>;
  /**
   * Folds `[key, value]` rows into one per key. `reduce` must be associative. It need not be
   * commutative: values are folded in the order of their rows.
   */
  reduceByKey<K extends Key, Value>(
    this: Dataset<readonly [K, Value]>,
    reduce: (earlier: Widened<Value>, later: Widened<Value>) => Widened<Value>,
  ): Dataset<[K, Widened<Value>]>;
  /**
   * A stable sort of all rows. Only `map`, `filter`, `flatMap`, `limit`, `union` and broadcast joins
   * keep its order.
   */
  sortBy(
    key: KeyOf<Row>,
    options?: {
      /**
       * Sorts from the greatest key to the least.
       * @default false
       */
      readonly descending?: boolean | undefined;
    },
  ): Dataset<Row>;
  /** Pairs rows with equal keys. The hash joins keep `right` in memory. */
  join<Right, Kind extends JoinKind = 'inner'>(
    right: Dataset<Right>,
    options: DatasetJoinOptions<Row, Right, Kind>,
  ): Dataset<JoinedRow<Row, Right, Kind>>;
  /** These rows, and then those of `other`. Like SQL's `UNION ALL`, it keeps duplicates. */
  union<Other = Row>(other: Dataset<Other>): Dataset<Row | Other>;
  /**
   * Keeps the first row of each key. Without a key, rows are compared as JSON data, regardless of
   * the order of their fields. The result is in no particular order.
   */
  distinct(key?: KeyOf<Row>): Dataset<Row>;
  /** Keeps the first `count` rows, in their order. A task stops reading once it has that many. */
  limit(count: number): Dataset<Row>;
}

/**
 * Widens literal types, such as `1` to `number`. Inferring `[key, 1]` as a tuple also infers the
 * literal type `1`, and a reducer could then not return any other number.
 */
type Widened<T> = T extends number
  ? number
  : T extends string
    ? string
    : T extends boolean
      ? boolean
      : T extends readonly (infer Item)[]
        ? T['length'] extends 1
          ? Widened<Item>[]
          : { -readonly [At in keyof T]: Widened<T[At]> }
        : { -readonly [Name in keyof T]: Widened<T[Name]> };

export const FORMAT: Validator<Format> = oneOf('csv', 'tsv', 'jsonl', 'json', 'parquet');
const TYPES = recordOf(oneOf('string', 'number', 'boolean', 'timestamp'));
export const COLUMNS: Validator<ColumnTypes> = validator(
  `${TYPES.words}, with at least one column`,
  (value) => TYPES.accepts(value) && Object.keys(value as object).length > 0,
);
export const DATASET: Validator<Dataset> = validator(
  'a dataset',
  (value) => typeof (value as { lineage?: Lineage } | null)?.lineage?.kind === 'string',
);
const KEY = anyOf<KeySelector>(
  'the name of a field or a synchronous function',
  nameKind,
  syncFunction,
);
const INPUT_FIELDS: Fields<InputOptions> = {
  format: FORMAT,
  columns: COLUMNS,
  header: flag,
  keepRepeatedHeaders: flag,
  encoding: ENCODING,
  decimalSeparator: oneOf('.', ','),
  nullText: text,
};
const JOIN_FIELDS: Fields<DatasetJoinOptions<unknown, unknown>> = {
  on: required(
    validator(`${KEY.words}, or a pair of these`, (value) =>
      Array.isArray(value) ? value.length === 2 && value.every(KEY.accepts) : KEY.accepts(value),
    ),
  ),
  type: oneOf('inner', 'left', 'right', 'full'),
  strategy: oneOf('sort-merge', 'broadcast', 'partitioned'),
};

/**
 * The rows of the input `name`. A run binds that name to files or objects.
 *
 * @example
 * ```js
 * // job.mjs
 * export default dataset('sales', { columns: { shop: 'string', price: 'number' } })
 *   .map((sale) => [sale.shop, sale.price])
 *   .reduceByKey((a, b) => a + b);
 * ```
 */
// biome-ignore lint/suspicious/noExplicitAny: like JSON.parse, for callers that name no row type
export function dataset<Row = Record<string, any>>(
  name: string,
  options?: InputOptions,
): Dataset<Row> {
  argument('dataset: the name', name, nameKind);
  const checked = checkOptions('dataset', options, INPUT_FIELDS);
  return derive({ kind: 'input', name, options: checked }) as Dataset<Row>;
}

function derive(parent: Lineage): Dataset {
  const step = (kind: 'map' | 'filter' | 'flatMap') => (call: RowFunction) => {
    argument(`${kind}: the argument`, call, syncFunction);
    return derive({ kind, parent, call });
  };
  const methods = {
    lineage: parent,
    map: step('map'),
    filter: step('filter'),
    flatMap: step('flatMap'),
    reduceByKey(reduce: Reducer) {
      argument('reduceByKey: the argument', reduce, syncFunction);
      return derive({ kind: 'reduceByKey', parent, reduce });
    },
    sortBy(key: KeySelector, options?: { descending?: boolean }) {
      argument('sortBy: the key', key, KEY);
      const { descending = false } = checkOptions('sortBy', options, { descending: flag });
      return derive({ kind: 'sortBy', parent, key, descending });
    },
    join: (right: Dataset, options: DatasetJoinOptions<unknown, unknown>) =>
      derive(joinOf(parent, right, options)),
    union(other: Dataset) {
      const { lineage } = argument('union: the argument', other, DATASET);
      return derive({ kind: 'union', parents: [parent, lineage as Lineage] });
    },
    distinct(key?: KeySelector) {
      if (key !== undefined) argument('distinct: the key', key, KEY);
      return derive({ kind: 'distinct', parent, key });
    },
    limit: (count: number) =>
      derive({ kind: 'limit', parent, count: argument('limit: the count', count, integer(0)) }),
  };
  return Object.freeze(methods) as Dataset;
}

function joinOf(
  parent: Lineage,
  other: Dataset,
  options: DatasetJoinOptions<unknown, unknown>,
): JoinLineage {
  const right = argument('join: the right side', other, DATASET).lineage as Lineage;
  const {
    on,
    type = 'inner',
    strategy = 'sort-merge',
  } = checkOptions('join', options, JOIN_FIELDS);
  // A broadcast join cannot emit unmatched right rows. Every task has the whole right side, but
  // none knows which of those rows the other tasks have matched.
  if (strategy === 'broadcast' && (type === 'right' || type === 'full')) {
    throw new RangeError(
      `join: a broadcast join must be 'inner' or 'left', got ${show(type)}: ` +
        'swap the sides, or use another strategy',
    );
  }
  const keys = (Array.isArray(on) ? [...on] : [on, on]) as [KeySelector, KeySelector];
  return { kind: 'join', parent, right, on: keys, type, strategy };
}
