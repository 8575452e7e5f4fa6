/**
 * Translates the tests of a filter to a column's stored type, as DuckDB casts a literal, and decides
 * from a row group's statistics that none of its rows can match.
 *
 * Decimals, dates and timestamps are compared as their stored integers, so no digit is lost. An
 * operand between two such integers equals neither, and bounds the column like the lower one.
 */
import { floorOf, nanosecondsOf, parseDecimal, show } from '@ds/internal';
import type { Column, LeafType, ValueFormat } from '@ds/internal/parquet';
import type { RowGroup } from 'hyparquet';
import { invalidQuery } from '../errors.ts';
import {
  compareScalars,
  predicateOf,
  type Scalar,
  type ScalarType,
  type Test,
  typeOf,
} from '../filter.ts';
import { formatOf, type ReadAs, STORED } from './value-formats.ts';

/**
 * A filter's operand, converted to the type in which the column is stored. If that type cannot
 * represent it exactly, `value` is the next lower value that it can.
 */
interface Cast {
  readonly value: Scalar;
  readonly isExact: boolean;
}

const SCALAR_TYPES: Partial<Record<LeafType['kind'], ScalarType>> = {
  boolean: 'boolean',
  number: 'number',
  float: 'number',
  float16: 'number',
  uint32: 'number',
  integer: 'number',
  uint64: 'number',
  decimal: 'number',
  text: 'string',
  uuid: 'string',
  date: 'timestamp',
  timestamp: 'timestamp',
  int96: 'timestamp',
};
const DAY_NS = 86_400_000_000_000n;
/** Bounds the powers of ten that a damaged footer can cause. */
const MAX_SCALE = 1_000;

/** Decodes the values that the translated tests apply to. */
export function comparedFormatOf(column: Column, readAs: ReadAs | undefined): ValueFormat {
  const kind = column.type?.kind;
  const scalarType = kind && SCALAR_TYPES[kind];
  // The other columns are only tested for null.
  if (scalarType === undefined) return formatOf(column, readAs);
  const isConverted = kind === 'decimal' || kind === 'text' || scalarType === 'timestamp';
  return isConverted ? STORED : formatOf(column, undefined);
}

/** @throws {IndexError} `INDEX_INVALID_QUERY` if an operand has another type than the column */
export function storedTest(test: Test, column: Column): Test {
  const name = test.column;
  if (test.operator === 'in') {
    const casts = test.operands.map((operand) => cast(operand, column));
    const operands = casts.filter(({ isExact }) => isExact).map(({ value }) => value);
    return { column: name, operator: 'in', operands };
  }
  const { value, isExact } = cast(test.operand, column);
  if (isExact) return { ...test, operand: value };
  if (test.operator === 'ne') return { column: name, operator: 'ne', operand: null };
  const isLowerBound = test.operator === 'gt' || test.operator === 'gte';
  return { column: name, operator: isLowerBound ? 'gt' : 'lte', operand: value };
}

function cast(operand: Scalar, { name, type }: Column): Cast {
  if (operand === null) return { value: null, isExact: true };
  const scalarType = type && SCALAR_TYPES[type.kind];
  if (type?.kind === 'decimal') {
    // A number stands for the decimal that it prints as, so 0.1 is one tenth.
    const unscaled = parseDecimal(String(operand), Math.min(Math.abs(type.scale), MAX_SCALE));
    if (unscaled !== undefined) return unscaled;
  }
  if (type === undefined || typeOf(operand) !== scalarType) {
    const holds = scalarType
      ? `values of type ${scalarType}`
      : 'binary, JSON, interval or nested values';
    throw invalidQuery(`column ${name} has ${holds}, and cannot be compared with ${show(operand)}`);
  }
  switch (type.kind) {
    case 'date':
      return floorOf(nanosecondsOf(operand as Date), DAY_NS);
    case 'timestamp':
      return floorOf(nanosecondsOf(operand as Date), 10n ** BigInt(9 - type.digits));
    case 'int96':
      return { value: nanosecondsOf(operand as Date), isExact: true };
    case 'uuid':
      return { value: (operand as string).toLowerCase(), isExact: true };
    case 'float':
    case 'float16': {
      const rounded = Math.fround(Number(operand));
      const isInRange = rounded !== 0 && Number.isFinite(rounded);
      return { value: isInRange ? rounded : operand, isExact: true };
    }
    default:
      return { value: operand, isExact: true };
  }
}

/** As in DuckDB, Spark and PostgreSQL, NaN is greater than every number. */
export function storedPredicateOf(test: Test): (value: unknown) => boolean {
  const accepts = predicateOf(test);
  if (test.operator !== 'gt' && test.operator !== 'gte') return accepts;
  return (value) => accepts(value) || Number.isNaN(value);
}

/**
 * Whether a row group's statistics prove that none of its rows passes the test. In doubt, it
 * returns false, so the group is read. A minimum or maximum that is absent, NaN, cut inside a
 * character or of the wrong type compares as NaN, and therefore proves nothing.
 */
export function excludes(group: RowGroup, column: Column, test: Test): boolean {
  const statistics = column.type && group.columns[column.firstLeaf]?.meta_data?.statistics;
  if (statistics === undefined) return false;
  // Use only bounds that can be trusted. The deprecated `min` and `max` fields have an undefined
  // order for strings and unsigned numbers. INT96 has no order at all. The bounds of decimals are
  // inexact, because hyparquet scales them in floating point.
  const hasBounds = column.type?.kind !== 'decimal' && column.type?.kind !== 'int96';
  const { min_value, max_value } = hasBounds ? (statistics as Record<string, unknown>) : {};
  const isUsable = [min_value, max_value].every(
    (bound) => !Number.isNaN(bound) && !(typeof bound === 'string' && bound.includes('\ufffd')),
  );
  const [min, max] = isUsable ? [min_value, max_value] : [];
  const isAllNull = statistics.null_count === group.num_rows;
  const isAbsent = (operand: Scalar): boolean =>
    operand === null
      ? statistics.null_count === 0n
      : isAllNull || compareScalars(operand, min) < 0 || compareScalars(operand, max) > 0;
  if (test.operator === 'in') return test.operands.every(isAbsent);
  if (isAllNull) return true;
  const { operator, operand } = test;
  if (operator === 'gt') return compareScalars(max, operand) <= 0;
  if (operator === 'gte') return compareScalars(max, operand) < 0;
  if (operator === 'lt') return compareScalars(min, operand) >= 0;
  return operator === 'lte' && compareScalars(min, operand) > 0;
}
