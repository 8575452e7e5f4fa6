/**
 * Filters and facets. Each value of a filter field is a term, so its documents are a list of
 * postings that segments and merges treat like any other. Values are encoded in their sort order,
 * so every comparison is a range of terms, and reads only the documents that it matches.
 *
 * A filter alone cannot spare the pages of a common word if its documents are spread over all of
 * them. `partitionBy` therefore hashes a document's value to one of a fixed number of partitions,
 * whose prefix all its terms get. A search for that value reads one partition, and any other search
 * reads all. Each posting is stored once; a partition per value would repeat the dictionary in each.
 */
import { isDate, show, word } from '@ds/internal';
import { corrupt, invalidQuery, invalidValue } from '../errors.ts';
import { checkColumn, compareScalars, type Filter, parseFilter, type Test } from '../filter.ts';
import type { FieldTerms } from './analyzer.ts';
import { afterPrefix, type Dictionary, type DocumentSet, justAfter } from './dictionary.ts';
import { valueAt } from './field-paths.ts';
import { combine, Matches } from './matches.ts';
import { hasMoreIn, type RunCursor, Varints } from './pages.ts';
import { KEYWORD, partitionOf, termOf, termOfBytes, withoutPartition, wordOf } from './terms.ts';

/** The number of matching documents that have one value in a field. */
export interface FacetCount {
  /** A date appears as its milliseconds, and a missing value as `null`. */
  readonly value: string | number | boolean | null;
  /** At least 1. */
  readonly count: number;
}

/** The documents that pass a filter. */
export interface Selection {
  readonly selected: Matches;
  /** Shows only those documents. */
  readonly dictionary: Dictionary;
  readonly documents: number;
  readonly words: number;
}

type Value = FacetCount['value'];
type Range = readonly [gte: string, lt: string];

/** The first character of an encoded value. */
const TAG = { null: '0', boolean: 'b', number: 'n', string: 's' } as const;
/** The limits keep a page's key within that of every engine. */
const STRING = word(512);
const PARTITION_STRING = word(128);
const MAX_VALUES = 10_000;
const SIGN = 1n << 63n;
const ALL_BITS = 2n * SIGN - 1n;
const float = new DataView(new ArrayBuffer(8));

export class Keywords {
  readonly #names: readonly string[];
  readonly #partitionBy: string | undefined;

  /** @param names in ascending order */
  constructor(names: readonly string[], partitionBy: string | undefined) {
    this.#names = names;
    this.#partitionBy = partitionBy;
  }

  /**
   * Adds a term for each of the record's filter values to the terms of its first field. With
   * `partitionBy`, also gives all of the record's terms the prefix of its partition.
   */
  addTo(
    fields: readonly FieldTerms[],
    record: Readonly<Record<string, unknown>>,
    what: string,
  ): readonly FieldTerms[] {
    if (this.#names.length === 0) return fields;
    const keywords: string[] = [];
    let partition: string | undefined;
    for (const name of this.#names) {
      const values = this.#valuesOf(record, name, what);
      for (const value of values) keywords.push(this.#prefixOf(name) + value);
      if (name === this.#partitionBy) partition = partitionOf(values[0]!);
    }
    return fields.map((field, number) => {
      const added = number === 0 ? keywords : [];
      const terms = [...field.terms, ...added];
      const positions = [...(field.positions ?? field.terms.keys()), ...added.map(() => 0)];
      if (partition === undefined) return { length: field.length, terms, positions };
      return { length: field.length, terms: terms.map((term) => partition + term), positions };
    });
  }

  select(whole: Dictionary, where: Filter): Selection {
    const alternatives = parseFilter(where, this.#declaredNames());
    const partitions = this.#partitionsOf(alternatives);
    const dictionary = partitions ? whole.within(partitions) : whole;
    let selected = new Matches();
    for (const tests of alternatives) {
      selected = combine(selected, this.#readAll(dictionary, tests), 'or');
    }
    const words = selected.lengths.subarray(0, selected.size).reduce((sum, each) => sum + each, 0);
    return { selected, dictionary: dictionary.among(selected), documents: selected.size, words };
  }

  /** Counts the values of a field among the documents that `dictionary` shows. */
  count(dictionary: Dictionary, name: string): FacetCount[] {
    checkColumn(name, this.#declaredNames());
    const prefix = this.#prefixOf(name);
    const counts: FacetCount[] = [];
    dictionary.visitRange(prefix, afterPrefix(prefix), (run, visible) => {
      let count = 0;
      visitDocuments(run, visible, () => {
        count += 1;
      });
      if (count === 0) return;
      const term = withoutPartition(termOfBytes(run.term));
      counts.push({ value: decode(term.slice(prefix.length)), count });
    });
    return sumFacets(counts);
  }

  #declaredNames(): readonly string[] {
    if (this.#names.length > 0) return this.#names;
    throw invalidQuery('where and facets need an index that was created with filters');
  }

  #prefixOf(name: string): string {
    return KEYWORD + String.fromCharCode(1 + this.#names.indexOf(name));
  }

  /** Distinct and encoded. A field without a value has the value null. */
  #valuesOf(record: Readonly<Record<string, unknown>>, name: string, what: string): string[] {
    const field = valueAt(record, name);
    const isPartition = name === this.#partitionBy;
    const items: unknown[] = Array.isArray(field) && !isPartition ? field : [field];
    if (items.length > MAX_VALUES) {
      throw invalidValue(
        `${name} of ${what} must have at most ${MAX_VALUES} values, got ${items.length}`,
      );
    }
    const strings = isPartition ? PARTITION_STRING : STRING;
    const values = Array.from(items, (item) => {
      const value = plainValue(item);
      const isValid = typeof value !== 'string' || value === '' || strings.accepts(value);
      if (value !== undefined && isValid) return encode(value);
      throw invalidValue(
        `${name} of ${what} must be a finite number, a boolean, a Date, null, or ${strings.words}, got ${show(item)}`,
      );
    });
    return values.length === 0 ? [TAG.null] : [...new Set(values)];
  }

  /** The partitions outside of which no document can pass, if the filter names them. */
  #partitionsOf(alternatives: readonly (readonly Test[])[]): string[] | undefined {
    const partitions = new Set<string>();
    for (const tests of alternatives) {
      const test = tests.find(
        (each) => each.column === this.#partitionBy && each.operator === 'in',
      );
      if (test?.operator !== 'in') return undefined;
      for (const operand of test.operands) partitions.add(partitionOf(encodeOperand(operand)));
    }
    return [...partitions];
  }

  /**
   * Returns the documents that pass all tests. If a field holds an array, a single item of it must
   * pass all the tests on that field.
   */
  #readAll(dictionary: Dictionary, tests: readonly Test[]): Matches {
    const byField = new Map<string, Range[]>();
    // Equalities go first, because they are usually the most selective.
    const equalities = tests.filter(({ operator }) => operator === 'in');
    for (const test of new Set([...equalities, ...tests])) {
      const earlier = byField.get(test.column);
      byField.set(test.column, earlier ? intersect(earlier, rangesOf(test)) : rangesOf(test));
    }
    // Every document has a term in every field.
    if (byField.size === 0) byField.set(this.#names[0]!, [['', afterPrefix('')]]);
    let passed: Matches | undefined;
    for (const [name, ranges] of byField) {
      const prefix = this.#prefixOf(name);
      const view = passed ? dictionary.among(passed) : dictionary;
      const found = new Matches();
      for (const [gte, lt] of ranges) {
        view.visitRange(prefix + gte, prefix + lt, (run, visible) =>
          visitDocuments(run, visible, (document, length) => found.add(document, 0, length)),
        );
      }
      passed = found.grouped();
    }
    return passed!;
  }
}

/** Sums the counts of equal values. The result is ordered by count, and then by value. */
export function sumFacets(counts: readonly FacetCount[]): FacetCount[] {
  const sums = new Map<Value, number>();
  for (const { value, count } of counts) sums.set(value, (sums.get(value) ?? 0) + count);
  const byValue = (a: Value, b: Value): number =>
    compareScalars(a, b) || (encode(a) < encode(b) ? -1 : 1);
  const summed = Array.from(sums, ([value, count]) => ({ value, count }));
  return summed.sort((a, b) => b.count - a.count || byValue(a.value, b.value));
}

function visitDocuments(
  run: RunCursor,
  visible: DocumentSet | undefined,
  visit: (document: number, length: number) => void,
): void {
  const postings = new Varints().reset(run.page, run.postingsAt, run.positionsAt);
  let document = run.firstDocument;
  for (let done = 0; done < run.count; done += 1) {
    if (done > 0) document += postings.next();
    const length = postings.next();
    for (let hasMore = true; hasMore;) hasMore = hasMoreIn(postings.next());
    if (visible === undefined || visible.has(document)) visit(document, length);
  }
}

function rangesOf(test: Test): Range[] {
  if (test.operator === 'in') {
    return test.operands.map(encodeOperand).map((value) => [value, justAfter(value)]);
  }
  const value = encodeOperand(test.operand);
  const tag = value[0]!;
  if (test.operator === 'gt') return [[justAfter(value), afterPrefix(tag)]];
  if (test.operator === 'gte') return [[value, afterPrefix(tag)]];
  if (test.operator === 'lt') return [[tag, value]];
  if (test.operator === 'lte') return [[tag, justAfter(value)]];
  // As in SQL, `ne` never matches null.
  return [
    [justAfter(TAG.null), value],
    [justAfter(value), afterPrefix('')],
  ];
}

function intersect(left: readonly Range[], right: readonly Range[]): Range[] {
  const shared: Range[] = [];
  for (const a of left) {
    for (const b of right) {
      if (a[0] >= b[1] || b[0] >= a[1]) continue;
      shared.push([[a[0], b[0]].sort()[1]!, [a[1], b[1]].sort()[0]!]);
    }
  }
  return shared;
}

/** Undefined for what a field cannot hold. */
function plainValue(value: unknown): Value | undefined {
  if (value === undefined || value === null) return null;
  if (typeof value === 'string' || typeof value === 'boolean') return value;
  if (typeof value === 'bigint') {
    return Number.isSafeInteger(Number(value)) ? Number(value) : undefined;
  }
  const number = isDate(value) ? value.getTime() : value;
  return Number.isFinite(number) ? (number as number) : undefined;
}

function encodeOperand(operand: unknown): string {
  // An infinite bound is meaningful, although no field holds one.
  const value = typeof operand === 'number' ? operand : plainValue(operand);
  const isValid = typeof value !== 'string' || value === '' || STRING.accepts(value);
  if (value !== undefined && isValid) return encode(value);
  throw invalidQuery(
    `a value in where must be a safe integer or ${STRING.words}, got ${show(operand)}`,
  );
}

/** Values of one type sort as their encodings do. */
function encode(value: Value): string {
  if (value === null) return TAG.null;
  if (typeof value === 'string') return TAG.string + termOf(value);
  if (typeof value === 'boolean') return TAG.boolean + Number(value);
  // Adding zero turns -0 into 0.
  float.setFloat64(0, value + 0);
  const bits = float.getBigUint64(0) ^ (value < 0 ? ALL_BITS : SIGN);
  return TAG.number + bits.toString(16).padStart(16, '0');
}

function decode(encoded: string): Value {
  const rest = encoded.slice(1);
  if (encoded === TAG.null) return null;
  if (encoded[0] === TAG.string) return wordOf(rest);
  if (encoded[0] === TAG.boolean) return rest === '1';
  if (!/^n[0-9a-f]{16}$/.test(encoded)) throw corrupt('a filter has an invalid value');
  const bits = BigInt(`0x${rest}`);
  float.setBigUint64(0, bits ^ (bits < SIGN ? ALL_BITS : SIGN));
  return float.getFloat64(0);
}
