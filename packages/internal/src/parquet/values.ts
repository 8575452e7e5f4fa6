/**
 * Converts stored values to JavaScript values. JavaScript has no type for many of them, so the
 * caller chooses their representation with a `ValueFormat`.
 *
 * Invariant: a conversion is exact or throws, unless its name says "nearest".
 */
import { decimalText, signedBigEndian } from '../encoding/decimal.ts';
import { parseExactJson } from '../json/exact-json.ts';
import { ParquetError } from './errors.ts';
import type { LeafType, SecondDigits } from './schema.ts';

export interface ValueFormat {
  /** A 64-bit integer. Without this method, it stays a bigint. */
  readonly integer?: ((value: bigint) => unknown) | undefined;
  /** The value `unscaled` / 10^`scale`. A variant's decimals have the precision 0. */
  decimal(unscaled: bigint, scale: number, precision: number): unknown;
  /** The time `ticks` / 10^`digits` seconds after 1970. */
  timestamp(ticks: bigint, digits: SecondDigits): unknown;
  /** Days since 1970. */
  date(days: number): unknown;
  /** DuckDB's dates and timestamps `infinity` and `-infinity`. */
  infinity(value: number): unknown;
  text(bytes: Uint8Array): unknown;
  json(bytes: Uint8Array): unknown;
  /** Bytes without an annotation, of any length and of a fixed one. */
  binary(bytes: Uint8Array): unknown;
  fixed(bytes: Uint8Array): unknown;
  /** Replaces these methods for the keys of a map, which become the names of an object's fields. */
  readonly keys?: Partial<ValueFormat> | undefined;
}

// biome-ignore lint/suspicious/noExplicitAny: each leaf has its own stored type
export type Decode = (stored: any) => unknown;

const DAY_MS = 86_400_000;
const DAY_NS = 86_400_000_000_000n;
const JULIAN_DAY_OF_1970 = 2_440_588n;
const MIN_SPARK_NS = -9_223_372_036_854_775_808_000n;
const INFINITE_DAYS = 2 ** 31 - 1;
/** DuckDB's timestamp `infinity`, in every unit. */
export const INFINITE_TICKS: bigint = 2n ** 63n - 1n;
/** Bounds the padding that a damaged footer can cause. */
const MAX_SCALE = 1_000;
/** The powers of ten that a double holds exactly. */
const POWERS = /* @__PURE__ */ Array.from({ length: 23 }, (_, power) => Number(`1e${power}`));
/** The Gregorian calendar repeats after 400 years. */
const CYCLE_DAYS = 146_097;

const utf8 = /* @__PURE__ */ new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Returns undefined if hyparquet's value needs no conversion. */
export function leafDecoder(type: LeafType, format: ValueFormat): Decode | undefined {
  switch (type.kind) {
    case 'integer':
      return format.integer;
    case 'uint32':
      return (value: number) => value >>> 0;
    case 'uint64': {
      const { integer = (value) => value } = format;
      return (value: bigint) => integer(BigInt.asUintN(64, value));
    }
    case 'float16':
      return float16Of;
    case 'decimal': {
      const { scale, precision } = type;
      if (!(scale >= 0 && scale <= MAX_SCALE)) throw new Error(`a decimal has the scale ${scale}`);
      return (value) => format.decimal(unscaledOf(value), scale, precision);
    }
    case 'date':
      return (days: number) =>
        Math.abs(days) === INFINITE_DAYS ? format.infinity(days / 0) : format.date(days);
    case 'timestamp':
      return (ticks: bigint) =>
        ticks === INFINITE_TICKS || ticks === -INFINITE_TICKS
          ? format.infinity(Number(ticks) / 0)
          : format.timestamp(ticks, type.digits);
    case 'int96':
      return (bytes: Uint8Array) => format.timestamp(nanosecondsOf(bytes), 9);
    case 'interval':
      return intervalOf;
    case 'uuid':
      return uuidText;
    case 'text':
    case 'json':
    case 'binary':
    case 'fixed':
      return format[type.kind];
    default:
      return undefined;
  }
}

function unscaledOf(stored: number | bigint | Uint8Array): bigint {
  return typeof stored === 'object' ? signedBigEndian(stored) : BigInt(stored);
}

/** Spark's default timestamp: the nanoseconds in a day, and then that Julian day. */
function nanosecondsOf(int96: Uint8Array): bigint {
  const view = new DataView(int96.buffer, int96.byteOffset, int96.length);
  const julianDay = BigInt(view.getInt32(8, true));
  const nanoseconds = (julianDay - JULIAN_DAY_OF_1970) * DAY_NS + view.getBigInt64(0, true);
  // Spark's 64 bits of microseconds overflow when it moves its latest times to the Julian epoch.
  return nanoseconds < MIN_SPARK_NS ? nanoseconds - 2n * MIN_SPARK_NS : nanoseconds;
}

/** The three parts are independent, because months and days vary in length. */
function intervalOf(bytes: Uint8Array): object {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return {
    months: view.getUint32(0, true),
    days: view.getUint32(4, true),
    milliseconds: view.getUint32(8, true),
  };
}

/** IEEE 754 binary16: a sign, 5 bits of exponent and 10 of fraction. */
function float16Of(bytes: Uint8Array): number {
  const bits = bytes[0]! | (bytes[1]! << 8);
  const sign = bits & 0x8000 ? -1 : 1;
  const exponent = (bits >> 10) & 0x1f;
  const fraction = bits & 0x3ff;
  if (exponent === 0x1f) return fraction === 0 ? sign / 0 : Number.NaN;
  return sign * (exponent === 0 ? fraction * 2 ** -24 : (1_024 + fraction) * 2 ** (exponent - 25));
}

export function uuidText(bytes: Uint8Array): string {
  const hex = bytes.toHex();
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

/** With replacement characters, different keys would become equal. */
export function utf8Text(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch (cause) {
    throw new ParquetError('not-text', 'holds bytes that are not UTF-8', { cause });
  }
}

export function exactJson(bytes: Uint8Array): unknown {
  const text = utf8Text(bytes).replace(/^\ufeff/, '');
  try {
    return parseExactJson(text, { keepsNegativeZero: true });
  } catch (cause) {
    const message = `has JSON that cannot be parsed exactly (${(cause as Error).message})`;
    throw new ParquetError('inexact', message, { cause });
  }
}

export function nearestDecimal(unscaled: bigint, scale: number): number {
  const integer = Number(unscaled);
  // Both operands are exact, so the quotient is correctly rounded.
  if (Number.isSafeInteger(integer) && scale < POWERS.length) return integer / POWERS[scale]!;
  return Number(`${unscaled}e-${scale}`);
}

/** The number that prints as this decimal, if there is one. */
export function losslessDecimal(unscaled: bigint, scale: number): number | undefined {
  const number = nearestDecimal(unscaled, scale);
  // Below 2^52 units of the last digit, doubles are closer together than these decimals.
  if (Math.abs(Number(unscaled)) < 2 ** 52 && scale < POWERS.length) return number;
  const significant = (text: string): string => text.replace(/e.*|[-.]/g, '').replace(/0+$/, '');
  return significant(number.toExponential()) === significant(String(unscaled)) ? number : undefined;
}

export function exactDecimal(unscaled: bigint, scale: number): number {
  const number = losslessDecimal(unscaled, scale);
  if (number !== undefined) return number;
  const message = `has ${decimalText(unscaled, scale)}, which a number cannot hold exactly`;
  throw new ParquetError('inexact', message);
}

/** ISO 8601, also for years beyond the range of a `Date`. */
function dateText(days: number): string {
  const cycles = Math.floor(days / CYCLE_DAYS);
  const near = new Date((days - cycles * CYCLE_DAYS) * DAY_MS);
  const year = near.getUTCFullYear() + 400 * cycles;
  const sign = year < 0 ? '-' : year > 9_999 ? '+' : '';
  return (
    sign + String(Math.abs(year)).padStart(sign ? 6 : 4, '0') + near.toISOString().slice(4, 10)
  );
}

/** ISO 8601 in UTC, with all `digits` of the fraction. */
export function isoText(ticks: bigint, digits: SecondDigits): string {
  const perSecond = 10n ** BigInt(digits);
  const perDay = 86_400n * perSecond;
  const inDay = ((ticks % perDay) + perDay) % perDay;
  const time = new Date(Number(inDay / perSecond) * 1_000).toISOString().slice(11, 19);
  const fraction = String(inDay % perSecond).padStart(digits, '0');
  return `${dateText(Number((ticks - inDay) / perDay))}T${time}.${fraction}Z`;
}

/** The JSON text of a nested value. What a JSON number would alter is quoted. */
export function jsonText(value: unknown): string {
  return JSON.stringify(value, (_name, item: unknown) => {
    if (item instanceof Uint8Array) return Array.from(item);
    const isQuoted =
      typeof item === 'bigint' || (typeof item === 'number' && !Number.isFinite(item));
    return isQuoted ? String(item) : item;
  });
}

/** Represents each value as text that keeps all its digits. */
export const EXACT_TEXT: ValueFormat = {
  integer: String,
  decimal: decimalText,
  timestamp: isoText,
  date: dateText,
  infinity: String,
  text: utf8Text,
  json: utf8Text,
  binary: utf8Text,
  fixed: utf8Text,
};
