/**
 * A bitmap index. Each row has a number, and each value of a column has the bitmap of its rows,
 * split into chunks of 65,536 rows so that an update rewrites at most 8 KB per column.
 *
 * Invariant: a row's number is in exactly one bitmap per column, that of the value in its record.
 */
import { arrayOf, checkOptions, integer, required, show, validator, word } from '@ds/internal';
import type { Entry, KeyRange, Transaction, WithTypedView } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import { NUMBER_BYTES, RecordReader, RecordWriter } from '../encoding.ts';
import { IndexError, invalidQuery, invalidValue } from '../errors.ts';
import {
  checkColumn,
  type Filter,
  parseFilter,
  predicateOf,
  type Scalar,
  type Test,
} from '../filter.ts';
import { IdTable } from '../id-table.ts';
import { Budget } from '../query-budget.ts';
import {
  checkId,
  checkRecord,
  fieldOf,
  INDEX_FIELDS,
  type Index,
  type IndexOptions,
  lastChanges,
  type Prepared,
  StoredIndex,
} from '../stored-index.ts';
import { type Bitmap, BitmapScope, encodeBitmap, loadRoaring, type Roaring } from './bitmaps.ts';
import {
  type ColumnValue,
  decodeValue,
  encodeValue,
  isColumnValue,
  MAX_STRING_BYTES,
} from './column-values.ts';

const BITMAP = { nextRow: 16, row: 17, ids: 18, all: 19, value: 20 } as const;
const CHUNK_ROWS = 65_536;
const MAX_ROWS = 2 ** 32;
const VALUE_WORDS = `null, a boolean, a number, or a string of at most ${MAX_STRING_BYTES} bytes without NUL`;
const NAMES = arrayOf(word(64));
const COLUMNS = validator('an array of 1 to 64 distinct column names', (value) => {
  const names = NAMES.accepts(value) ? (value as string[]) : [];
  return names.length > 0 && names.length <= 64 && new Set(names).size === names.length;
});

/** The options of {@link openBitmapIndex}. */
export interface BitmapIndexOptions extends IndexOptions {
  /** The fields to index, 1 to 64. Each should have few distinct values. */
  readonly columns: readonly string[];
}

/** The options of {@link BitmapIndex.count} and {@link BitmapIndex.countBy}. */
export interface CountOptions {
  /**
   * The most stored bitmaps that the query may read. Each covers one value in 65,536 rows.
   * @default 100,000
   */
  readonly maxBitmaps?: number | undefined;
}

/** The options of {@link BitmapIndex.where}. */
export interface IdsOptions extends CountOptions {
  /**
   * The most ids to return, at most 100,000.
   * @default 1,000
   */
  readonly limit?: number | undefined;
  /**
   * The number of matches to skip.
   * @default 0
   */
  readonly offset?: number | undefined;
}

/** One group of {@link BitmapIndex.countBy}. */
export interface ValueCount {
  /** A value of the column. */
  readonly value: ColumnValue;
  /** The number of matching rows that have it. */
  readonly count: number;
}

/** A row is an object. An absent column is null, and other fields are ignored. */
export interface BitmapIndex extends Index<object> {
  /** The number of matching rows. The filter `{}` matches all. */
  count(filter: Filter, options?: CountOptions): number;
  /** The matching rows per value of `column`, in order of value. */
  countBy(column: string, filter: Filter, options?: CountOptions): ValueCount[];
  /** One page of the matching ids, in order of insertion, and the number of all matches. */
  where(filter: Filter, options?: IdsOptions): { ids: string[]; total: number };
}

/**
 * Opens or creates a bitmap index. Needs the package `roaring-wasm`.
 *
 * @example
 * ```ts
 * const flights = await openBitmapIndex({ store, name: 'flights', columns: ['origin', 'delay'] });
 * await flights.put('1', { origin: 'SFO', delay: 20 });
 * flights.count({ delay: { gte: 15 } }); // 1
 * ```
 */
export async function openBitmapIndex(
  options: WithTypedView<BitmapIndexOptions>,
): Promise<BitmapIndex> {
  const given = checkOptions('openBitmapIndex', options, {
    ...INDEX_FIELDS,
    columns: required(COLUMNS),
  });
  const columns = given.columns.toSorted();
  return new RoaringIndex(given, columns, await loadRoaring()).open('bitmap', { columns });
}

/** The rows that one update adds to and removes from a stored bitmap. */
interface Edit {
  readonly key: Uint8Array;
  readonly added: number[];
  readonly removed: number[];
}

class RoaringIndex extends StoredIndex<object, string, ColumnValue[]> implements BitmapIndex {
  readonly #columns: readonly string[];
  readonly #roaring: Roaring;

  constructor(options: WithTypedView<IndexOptions>, columns: readonly string[], roaring: Roaring) {
    super(options);
    this.#columns = columns;
    this.#roaring = roaring;
  }

  count(filter: Filter, options?: CountOptions): number {
    const given = checkOptions('count', options, { maxBitmaps: integer(1) });
    return this.#query(filter, given, (rows) => rows.size);
  }

  countBy(column: string, filter: Filter, options?: CountOptions): ValueCount[] {
    const given = checkOptions('countBy', options, { maxBitmaps: integer(1) });
    checkColumn(column, this.#columns);
    return this.#query(filter, given, (rows, scope, budget) => {
      const counts = new Map<ColumnValue, number>();
      for (const entry of this.store.range({ prefix: this.#key(column), views: true })) {
        budget.spend(1);
        const bitmap = scope.load(entry.value);
        const count = bitmap.andCardinality(rows);
        scope.free(bitmap);
        const value = this.#valueOf(entry);
        if (count > 0) counts.set(value, (counts.get(value) ?? 0) + count);
      }
      return Array.from(counts, ([value, count]) => ({ value, count }));
    });
  }

  where(filter: Filter, options?: IdsOptions): { ids: string[]; total: number } {
    const given = checkOptions('where', options, {
      maxBitmaps: integer(1),
      limit: integer(0, 100_000),
      offset: integer(0),
    });
    const { limit = 1_000, offset = 0 } = given;
    return this.#query(filter, given, (rows) => {
      const total = rows.size;
      if (offset >= total || limit === 0) return { ids: [], total };
      rows.removeRange(0, rows.at(offset));
      const table = new IdTable(this.store, this.keys, BITMAP.ids);
      return { ids: rows.toArray(limit).map((row) => table.get(row)), total };
    });
  }

  #query<T>(
    filter: Filter,
    { maxBitmaps = 100_000 }: CountOptions,
    use: (rows: Bitmap, scope: BitmapScope, budget: Budget) => T,
  ): T {
    this.checkNotDropped();
    const alternatives = parseFilter(filter, this.#columns);
    const budget = new Budget('maxBitmaps', maxBitmaps);
    return BitmapScope.run(this.#roaring, (scope) => {
      const union = (ranges: readonly KeyRange[], test?: Test): Bitmap => {
        const accepts = test && predicateOf(test);
        const rows = scope.load();
        for (const range of ranges) {
          for (const entry of this.store.range({ ...range, views: true })) {
            budget.spend(1);
            if (accepts && !accepts(this.#valueOf(entry))) continue;
            const bitmap = scope.load(entry.value);
            rows.orInPlace(bitmap);
            scope.free(bitmap);
          }
        }
        return rows;
      };
      const matching = scope.load();
      for (const [first, ...others] of alternatives) {
        const all = [{ prefix: this.keys.of(BITMAP.all) }];
        const rows = union(first ? this.#rangesOf(first) : all, first);
        for (const test of others) {
          const more = union(this.#rangesOf(test), test);
          rows.andInPlace(more);
          scope.free(more);
        }
        matching.orInPlace(rows);
        scope.free(rows);
      }
      return use(matching, scope, budget);
    });
  }

  /** Key ranges that hold at least the bitmaps whose value passes the test. */
  #rangesOf(test: Test): KeyRange[] {
    const keyOf = (operand: Scalar): Uint8Array => {
      if (isColumnValue(operand)) return this.#key(test.column, encodeValue(operand));
      throw invalidQuery(`a value of ${test.column} must be ${VALUE_WORDS}, got ${show(operand)}`);
    };
    if (test.operator === 'in') return test.operands.map((operand) => ({ prefix: keyOf(operand) }));
    const key = keyOf(test.operand);
    const prefix = this.#key(test.column);
    if (test.operator === 'ne') return [{ prefix }];
    if (test.operator === 'gt' || test.operator === 'gte') return [{ prefix, gte: key }];
    return [{ prefix, lt: key }, { prefix: key }];
  }

  #key(column: string, ...parts: readonly (Uint8Array | number)[]): Uint8Array {
    return this.keys.of(BITMAP.value, Uint8Array.of(this.#columns.indexOf(column)), ...parts);
  }

  #valueOf({ key }: Entry): ColumnValue {
    return decodeValue(key.subarray(this.keys.start + 1, key.length - NUMBER_BYTES));
  }

  protected prepareId(id: unknown): string {
    return checkId(id);
  }

  protected prepareValue(row: unknown, id: string): ColumnValue[] {
    const record = checkRecord(row, `row '${id}'`);
    return this.#columns.map((column) => {
      const value = fieldOf(record, column) ?? null;
      if (isColumnValue(value)) return value;
      throw invalidValue(`${column} of row '${id}' must be ${VALUE_WORDS}, got ${show(value)}`);
    });
  }

  apply(tx: Transaction, changes: readonly Prepared<string, ColumnValue[]>[]): void {
    if (changes.length === 0) return;
    const { keys } = this;
    const counter = tx.get(keys.of(BITMAP.nextRow));
    let nextRow = counter ? new RecordReader(counter).integer() : 0;
    if (nextRow + changes.length > MAX_ROWS) {
      const message = `index '${this.name}' has used its 2^32 row numbers; call dropIndex and rebuild it`;
      throw new IndexError('INDEX_TOO_LARGE', message);
    }
    const ids = new IdTable(tx, keys, BITMAP.ids);
    const edits = new Map<string, Edit>();
    /** Without a value, the bitmap of all rows. */
    const editOf = (row: number, column?: number, value?: Uint8Array): Edit => {
      const chunk = Math.floor(row / CHUNK_ROWS);
      const name = value ? `${chunk} ${column} ${String.fromCharCode(...value)}` : `${chunk}`;
      if (!edits.has(name)) {
        const key = value
          ? this.#key(this.#columns[column!]!, value, chunk)
          : keys.of(BITMAP.all, chunk);
        edits.set(name, { key, added: [], removed: [] });
      }
      return edits.get(name)!;
    };
    const writer = new RecordWriter();
    for (const [id, values] of lastChanges(changes)) {
      const key = keys.of(BITMAP.row, id);
      const stored = tx.get(key);
      if (stored === undefined && values === undefined) continue;
      const former = stored && new RecordReader(stored);
      const row = former ? former.integer() : nextRow++;
      writer.integer(row);
      for (let column = 0; column < this.#columns.length; column += 1) {
        const before = former?.sized();
        const after = values && encodeValue(values[column]!);
        if (after) writer.sized(after);
        if (before && after && compareBytes(before, after) === 0) continue;
        if (before) editOf(row, column, before).removed.push(row);
        if (after) editOf(row, column, after).added.push(row);
      }
      const record = writer.take();
      if (values) tx.put(key, record);
      else tx.delete(key);
      if (former && values) continue;
      ids.set(row, values && id);
      editOf(row)[values ? 'added' : 'removed'].push(row);
    }
    for (const edit of edits.values()) this.#rewrite(tx, edit);
    ids.save(tx);
    writer.integer(nextRow);
    tx.put(keys.of(BITMAP.nextRow), writer.take());
  }

  #rewrite(tx: Transaction, { key, added, removed }: Edit): void {
    BitmapScope.run(this.#roaring, (scope) => {
      const bitmap = scope.load(tx.get(key));
      for (const row of removed) bitmap.delete(row);
      bitmap.addMany(added);
      if (bitmap.isEmpty) tx.delete(key);
      else tx.put(key, encodeBitmap(bitmap));
    });
  }
}
