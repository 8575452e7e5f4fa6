/**
 * Converts Parquet's values to the JSON data of a job's rows, and to their declared types.
 *
 * Invariant: no value is rounded silently. A column declared as `'number'` or `'timestamp'` has the
 * nearest number. An undeclared one is exact or rejected.
 */
import { decimalText } from '@ds/internal';
import {
  type Column,
  EXACT_TEXT,
  exactDecimal,
  exactJson,
  isoText,
  losslessDecimal,
  nearestDecimal,
  ParquetError,
  utf8Text,
  type ValueFormat,
} from '@ds/internal/parquet';
import { InputError } from '@ds/internal/records';
import type { InputOptions } from '../dataset.ts';
import { type Convert, converter, INFINITE_MS } from './columns.ts';

const DAY_MS = 86_400_000;

function inexact(text: unknown): ParquetError {
  return new ParquetError('inexact', `has ${text}, which a number cannot hold exactly`);
}

/** Beyond 2^53, even the integer part is rounded. */
function bounded(number: number, unscaled: bigint, scale: number): number {
  if (Math.abs(number) <= Number.MAX_SAFE_INTEGER) return number;
  throw inexact(decimalText(unscaled, scale));
}

/** Most nanosecond columns hold whole microseconds, which convert much faster. */
function millisecondsOf(ticks: bigint, digits: number): number | undefined {
  if (digits === 9 && ticks % 1_000n === 0n) return losslessDecimal(ticks / 1_000n, 3);
  return losslessDecimal(ticks, digits - 3);
}

const EXACT: ValueFormat = {
  integer: (value) => bounded(Number(value), value, 0),
  decimal: (unscaled, scale) => bounded(exactDecimal(unscaled, scale), unscaled, scale),
  timestamp(ticks, digits) {
    const ms = millisecondsOf(ticks, digits);
    if (ms !== undefined) return ms;
    throw inexact(isoText(ticks, digits));
  },
  date: (days) => days * DAY_MS,
  infinity: (value) => Math.sign(value) * INFINITE_MS,
  text: utf8Text,
  json: exactJson,
  binary: utf8Text,
  fixed: (bytes) => bytes,
  keys: {
    integer: String,
    decimal: decimalText,
    timestamp: (ticks, digits) => millisecondsOf(ticks, digits) ?? isoText(ticks, digits),
    json: utf8Text,
  },
};

const NEAREST: ValueFormat = {
  ...EXACT,
  decimal: (unscaled, scale) => bounded(nearestDecimal(unscaled, scale), unscaled, scale),
  timestamp: (ticks, digits) => nearestDecimal(ticks, digits - 3),
};

/** For JSON text, in which what a JSON number would alter is quoted. */
const QUOTED: ValueFormat = {
  ...EXACT,
  ...EXACT.keys,
  json: exactJson,
  decimal(unscaled, scale, precision) {
    // In a variant column, return a decimal as a number if that is exact. A variant has no schema,
    // so the reader could not tell a decimal in quotes from a string.
    const isInVariant = precision === 0;
    return (isInVariant ? losslessDecimal(unscaled, scale) : null) ?? decimalText(unscaled, scale);
  },
};

/** How a column's values are decoded, and then converted to the declared type. */
export function conversionOf(
  name: string,
  column: Column,
  options: InputOptions,
): { format: ValueFormat; convert: Convert } {
  const type = options.columns?.[name];
  if (type === undefined) {
    return { format: EXACT, convert: (value) => value ?? null };
  }
  if (type === 'string' && (column.type === undefined || column.type.kind === 'interval')) {
    return { format: QUOTED, convert: (value) => nestedText(name, value) };
  }
  const format = type === 'string' ? EXACT_TEXT : NEAREST;
  return { format, convert: converter(name, type, options) };
}

/** The JSON text of a list, struct, map, variant or interval. */
function nestedText(name: string, value: unknown): string | null {
  if (value === null || value === undefined) return null;
  return JSON.stringify(value, (_key, item: unknown) => {
    if (item instanceof Uint8Array) {
      throw new InputError(`the column '${name}' holds bytes: omit columns to read nested values`);
    }
    return typeof item === 'number' && !Number.isFinite(item) ? String(item) : item;
  });
}
