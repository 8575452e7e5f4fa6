/**
 * Converts between logical types and their underlying types. Source: Apache Avro 1.12
 * specification, "Logical Types". As it requires, an unknown or invalid one is ignored.
 *
 * Invariant: no conversion rounds. A value that its type cannot hold is rejected.
 */
import { Buffer } from 'node:buffer';
import {
  decimalText,
  fitsDate,
  floorOf,
  isDate,
  NanosecondDate,
  nanosecondsOf,
  parseDecimal,
  show,
  signedBigEndian,
} from '@ds/internal';

export interface LogicalType {
  /** Whether it decodes as a string, which a union could not tell from a string branch. */
  readonly isText: boolean;
  /** Whether `value` is in the logical representation, instead of the underlying one. */
  accepts(value: unknown): boolean;
  toUnderlying(value: unknown): unknown;
  fromUnderlying(value: unknown): unknown;
}

const MS_NS = 1_000_000n;
const UNITS_NS: Readonly<Record<string, bigint>> = { millis: MS_NS, micros: 1_000n, nanos: 1n };
const DAY_NS = 86_400_000_000_000n;
/** Bounds the powers of ten that a schema can cause. */
const MAX_PRECISION = 1_000;
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;

export function logicalTypeOf(schema: unknown): LogicalType | undefined {
  const { type, logicalType, size, precision, scale = 0 } = schema as Record<string, unknown>;
  if (typeof logicalType !== 'string') return undefined;
  if (logicalType === 'date' && type === 'int') return instant(logicalType, DAY_NS, Number);
  const unit = /^(?:local-)?timestamp-(millis|micros|nanos)$/.exec(logicalType)?.[1];
  if (unit && type === 'long') return instant(logicalType, UNITS_NS[unit]!, BigInt);
  if (logicalType === 'uuid' && type === 'fixed' && size === 16) return FIXED_UUID;
  if (logicalType !== 'decimal' || (type !== 'bytes' && type !== 'fixed')) return undefined;
  const maxDigits =
    type === 'fixed' ? Math.floor((8 * Number(size) - 1) * Math.log10(2)) : Infinity;
  const isValid =
    isBetween(precision, 1, Math.min(maxDigits, MAX_PRECISION)) && isBetween(scale, 0, precision);
  return isValid
    ? decimal(precision, scale, type === 'fixed' ? Number(size) : undefined)
    : undefined;
}

function isBetween(value: unknown, least: number, most: number): value is number {
  return Number.isInteger(value) && (value as number) >= least && (value as number) <= most;
}

function instant(name: string, unitNs: bigint, cast: (ticks: bigint) => unknown): LogicalType {
  return {
    isText: false,
    accepts: (value) => isDate(value),
    toUnderlying(value) {
      const date = value as Date;
      if (Number.isNaN(date.getTime())) throw new Error(`a ${name} must be a valid Date`);
      const ticks = floorOf(nanosecondsOf(date), unitNs);
      if (ticks.isExact) return cast(ticks.value);
      const words = name === 'date' ? 'at midnight UTC' : 'a whole number of its unit';
      throw new Error(`a ${name} must be ${words}, got ${date.toISOString()}`);
    },
    fromUnderlying(ticks) {
      const ns = BigInt(ticks as number | bigint) * unitNs;
      // Such as the greatest long, which often stands for "never".
      if (!fitsDate(ns)) return ticks;
      return ns % MS_NS === 0n ? new Date(Number(ns / MS_NS)) : new NanosecondDate(ns);
    },
  };
}

function decimal(precision: number, scale: number, size: number | undefined): LogicalType {
  const bound = 10n ** BigInt(precision);
  return {
    isText: true,
    accepts: (value) => ['string', 'number', 'bigint'].includes(typeof value),
    toUnderlying(value) {
      const unscaled = parseDecimal(String(value), scale);
      if (!unscaled?.isExact || unscaled.value >= bound || unscaled.value <= -bound) {
        throw new Error(
          `a decimal must have at most ${precision - scale} digits before its point and ${scale} ` +
            `after it, got ${show(value)}`,
        );
      }
      const magnitude = unscaled.value < 0n ? ~unscaled.value : unscaled.value;
      // One bit more than the magnitude holds the sign.
      const length = size ?? (magnitude.toString(2).length >> 3) + 1;
      const hex = BigInt.asUintN(8 * length, unscaled.value).toString(16);
      return Buffer.from(hex.padStart(2 * length, '0'), 'hex');
    },
    fromUnderlying: (bytes) => decimalText(signedBigEndian(bytes as Uint8Array), scale),
  };
}

const FIXED_UUID: LogicalType = {
  isText: true,
  accepts: (value) => typeof value === 'string',
  toUnderlying(value) {
    if (UUID.test(value as string))
      return Buffer.from((value as string).replaceAll('-', ''), 'hex');
    throw new Error(`a uuid must have 32 hexadecimal digits in five groups, got ${show(value)}`);
  },
  fromUnderlying: (bytes) =>
    (bytes as Buffer).toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
};
