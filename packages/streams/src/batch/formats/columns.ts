/**
 * Finds declared columns in a file, and converts their values to the declared types.
 *
 * Invariant: nothing is guessed. A value that could be read in two ways, such as `1,234` or
 * `01/02/2024`, is rejected, and so is an integer that a number cannot hold.
 */
import { isPrintedInteger, show } from '@ds/internal';
import { InputError, isSameName } from '@ds/internal/records';
import type { ColumnType, InputOptions } from '../dataset.ts';

export type Convert = (value: unknown) => unknown;

/**
 * The time `infinity` of DuckDB and PostgreSQL, which both store as 2^63 - 1 microseconds. Unlike
 * `Infinity`, it is JSON data and a valid key, so it passes through shuffles and sorts last.
 */
export const INFINITE_MS: number = 2 ** 63 / 1_000;

/** Some locales, such as Swedish, write negative numbers with it. */
const MINUS_SIGN = '\u2212';
const NUMBER = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;
const GROUPED = /^[+-]?[1-9]\d{0,2}\.\d{3}$/;
const TIMESTAMP =
  /^(\d{4}-\d\d-(\d\d))(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|UTC|[+-]\d\d(?::?\d\d)?)?)?$/;
const BOOLEANS = new Map([
  ...['true', 't', 'yes', '1'].map((text) => [text, true] as const),
  ...['false', 'f', 'no', '0'].map((text) => [text, false] as const),
]);

/** Case and surrounding spaces are ignored, unless a column has exactly that name. */
export function indexOfColumn(names: readonly string[], name: string): number {
  const isExact = names.includes(name);
  const matches = (each: string): boolean => (isExact ? each === name : isSameName(each, name));
  const index = names.findIndex(matches);
  if (index !== names.findLastIndex(matches)) {
    throw new InputError(`several columns are named '${name}': give each a distinct name`);
  }
  if (index >= 0) return index;
  const known = names.slice(0, 20).map((each) => `'${each.slice(0, 80)}'`);
  throw new InputError(`there is no column '${name}'; the columns are ${known.join(', ')}`);
}

/** An object with these fields, which are `null`. Copies of it share one hidden class. */
export function emptyRow(names: readonly string[]): Record<string, unknown> {
  return Object.fromEntries(names.map((name) => [name, null]));
}

/** @param delimiter of the CSV file; semicolons suggest a locale that groups digits with points */
export function converter(
  name: string,
  type: ColumnType,
  options: InputOptions,
  delimiter = '',
): Convert {
  const { nullText, decimalSeparator } = options;
  const reject = (value: unknown, problem: string): never => {
    throw new InputError(`the column '${name}' has ${show(value)}, ${problem}`);
  };
  const parseNumber = (text: string): number => {
    const ascii = text[0] === MINUS_SIGN ? `-${text.slice(1)}` : text;
    const plain = decimalSeparator === ',' ? ascii.replace('.', '?').replace(',', '.') : ascii;
    if (!NUMBER.test(plain)) {
      const other = decimalSeparator === ',' ? '.' : ',';
      const remedy = text.includes(other)
        ? `pass decimalSeparator: '${other}' if that is a fraction, or remove the digit grouping`
        : "pass it as nullText if it marks a missing value, or read the column as 'string'";
      reject(text, `which is not a number: ${remedy}`);
    }
    if (delimiter[0] === ';' && decimalSeparator === undefined && GROUPED.test(ascii)) {
      reject(
        text,
        'whose point may group thousands in a file with semicolons: pass decimalSeparator',
      );
    }
    const number = Number(plain);
    const isRounded =
      !Number.isSafeInteger(number) && /^[+-]?\d+$/.test(plain) && !isPrintedInteger(plain);
    if (isRounded || !Number.isFinite(number)) reject(text, TOO_LARGE);
    return number;
  };
  const parse = (text: string): unknown => {
    if (type === 'number') return parseNumber(text);
    if (type === 'boolean') return BOOLEANS.get(text.toLowerCase()) ?? reject(text, NOT.boolean);
    return parseTimestamp(text) ?? reject(text, NOT.timestamp);
  };
  return (value) => {
    if (typeof value === 'string') {
      if (value === nullText) return null;
      if (type === 'string') return value;
      const text = value.trim();
      return text === '' ? null : parse(text);
    }
    if (value === null || value === undefined) return null;
    if (typeof value === 'object') return reject(value, NOT[type]);
    if (type === 'string') return String(value);
    if ((type === 'boolean') !== (typeof value === 'boolean')) return reject(value, NOT[type]);
    return value;
  };
}

const TOO_LARGE = "which a number cannot hold exactly: declare the column as 'string'";
const NOT: Readonly<Record<ColumnType, string>> = {
  string: 'which is not a string: omit columns to read nested values',
  number: 'which is not a number',
  boolean: 'which is neither true nor false',
  timestamp:
    'which is not an ISO 8601 time such as 2024-01-31 or 2024-01-31T18:00Z: read the column as ' +
    "'string', and parse it in map",
};

/** A time without a zone is UTC, so that every worker reads it alike. */
function parseTimestamp(text: string): number | undefined {
  if (/^-?infinity$/i.test(text)) return text[0] === '-' ? -INFINITE_MS : INFINITE_MS;
  const iso = text[4] === '/' ? text.replaceAll('/', '-') : text;
  const [, date, day, time = '00:00', zone = 'Z'] = TIMESTAMP.exec(iso) ?? [];
  // Date.parse would turn 30 February into March.
  if (date === undefined || new Date(date).getUTCDate() !== Number(day)) return undefined;
  const offset = /\d/.test(zone) ? `${zone.slice(0, 3)}:${zone.slice(3).slice(-2) || '00'}` : 'Z';
  const ms = Date.parse(`${date}T${time}${offset}`);
  return Number.isNaN(ms) ? undefined : ms;
}
