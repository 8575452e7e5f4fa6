/** How scans represent the values for which JavaScript has no type. docs/columns.md lists them. */
import { decimalText } from '@ds/internal';
import {
  type Column,
  EXACT_TEXT,
  exactDecimal,
  exactJson,
  nearestDecimal,
  ParquetError,
  utf8Text,
  type ValueFormat,
} from '@ds/internal/parquet';
import { PreciseDate } from './precise-date.ts';

/**
 * Another representation of a column's values, at any depth.
 *
 * - `'string'`: 64-bit integers, decimals, dates, timestamps and JSON as exact text, and binary
 *   values as UTF-8.
 * - `'number'`: decimals as the nearest number.
 * - `'bytes'`: strings and JSON as a `Uint8Array`.
 */
export type ReadAs = 'string' | 'number' | 'bytes';

/** A double holds every decimal of this many digits. */
const DOUBLE_DIGITS = 15;
const DAY_MS = 86_400_000;
const MAX_DATE_MS = 8.64e15;

const unchanged = <Value>(value: Value): Value => value;

function beyondDate(text: unknown): ParquetError {
  return new ParquetError('inexact', `has ${text}, which is beyond the range of a Date`);
}

const FLAT: ValueFormat = {
  decimal: (unscaled, scale, precision) =>
    precision > DOUBLE_DIGITS && scale === 0 ? unscaled : exactDecimal(unscaled, scale),
  timestamp(ticks, digits) {
    const perMs = digits === 3 ? 1n : digits === 6 ? 1_000n : 1_000_000n;
    const ms = ticks / perMs;
    if (!(Math.abs(Number(ms)) <= MAX_DATE_MS))
      throw beyondDate(EXACT_TEXT.timestamp(ticks, digits));
    if (ms * perMs === ticks) return new Date(Number(ms));
    return new PreciseDate(digits === 9 ? ticks : ticks * 1_000n);
  },
  date(days) {
    if (Math.abs(days * DAY_MS) > MAX_DATE_MS) throw beyondDate(EXACT_TEXT.date(days));
    return new Date(days * DAY_MS);
  },
  infinity: unchanged,
  text: utf8Text,
  json: exactJson,
  binary: unchanged,
  fixed: unchanged,
};

const NESTED: ValueFormat = {
  ...FLAT,
  decimal: (unscaled, scale, precision) =>
    precision > DOUBLE_DIGITS && scale > 0
      ? decimalText(unscaled, scale)
      : FLAT.decimal(unscaled, scale, precision),
  keys: { timestamp: EXACT_TEXT.timestamp, date: EXACT_TEXT.date, json: utf8Text },
};

export function formatOf(column: Column, readAs: ReadAs | undefined): ValueFormat {
  const format = column.type === undefined ? NESTED : FLAT;
  if (readAs === 'string') return EXACT_TEXT;
  if (readAs === 'bytes') return { ...format, text: unchanged, json: unchanged };
  if (readAs !== 'number') return format;
  // Rounded keys could become equal, and lose an entry of their map.
  return { ...format, decimal: nearestDecimal, keys: { ...format.keys, decimal: NESTED.decimal } };
}

const lenientUtf8 = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * The form in which filters see a column's values: decimals, dates and timestamps as their stored
 * integers. It accepts strings that are not valid UTF-8, so that a filter can exclude those rows
 * before they fail the scan.
 */
export const STORED: ValueFormat = {
  ...FLAT,
  text: (bytes) => lenientUtf8.decode(bytes),
  decimal: unchanged,
  timestamp: unchanged,
  date: unchanged,
};
