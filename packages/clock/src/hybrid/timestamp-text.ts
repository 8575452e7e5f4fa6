/**
 * Hybrid timestamps as text. Two formats are those of CockroachDB: `1718000000.123,7` (seconds and
 * counter) for display, and `1718000000123.0000000007` (wall time and ten-digit counter) for
 * DECIMAL columns. The third, `2024-06-10T06:13:20.123Z-0007-berlin`, adds the node's name and
 * sorts as text.
 */
import { assertArgument } from '@ds/internal';
import { ClockError } from '../errors.ts';
import { checkReplicaId } from '../replica-id.ts';
import {
  checkFits,
  checkTimestamp,
  type HybridTimestamp,
  MAX_LOGICAL,
} from './hybrid-timestamp.ts';

/**
 * The unit of `wallMs`, for clocks that do not count milliseconds. Numbers are exact up to 2^53,
 * which is the year 2255 in microseconds but only 104 days in nanoseconds.
 */
export type WallUnit = 'ms' | 'us' | 'ns';

const DIGITS: Record<WallUnit, number> = { ms: 3, us: 6, ns: 9 };
const DECIMAL_DIGITS = 10;
/** The end of the year 9999. Later years have more digits, and would sort first. */
const MAX_SORTABLE_WALL_MS = 253_402_300_799_999;
/** Captures the time, its day of the month, the counter and the node. */
const SORTABLE = /^(\d{4}-\d\d-(\d\d)T\d\d:[0-5]\d:[0-5]\d\.\d{3}Z)-([\dA-F]{4})-(.+)$/s;

/** Formats a timestamp as fractional seconds and counter: `1.234,5`, `0,0`. */
export function formatTimestamp(timestamp: HybridTimestamp, unit: WallUnit = 'ms'): string {
  const { wallMs, logical } = checkTimestamp(timestamp);
  const digits = digitsOf(unit);
  const text = String(Math.abs(wallMs)).padStart(digits + 1, '0');
  const fraction = wallMs === 0 ? '' : `.${text.slice(-digits)}`;
  return `${wallMs < 0 ? '-' : ''}${text.slice(0, -digits)}${fraction},${logical}`;
}

/**
 * Parses the output of {@link formatTimestamp}. The fraction and counter are optional.
 * @throws {ClockError} `CLOCK_MALFORMED`
 */
export function parseTimestamp(text: string, unit: WallUnit = 'ms'): HybridTimestamp {
  assertArgument(typeof text === 'string', 'text must be a string');
  const digits = digitsOf(unit);
  const parts = /^(-?)(\d+)(?:\.(\d+))?(?:,(-?\d+))?$/.exec(text);
  const [, sign, seconds = '', fraction = '', logical = '0'] = parts ?? throwMalformed(text);
  if (fraction.length > digits) throwMalformed(text);
  const wall = Number(seconds + fraction.padEnd(digits, '0'));
  return checked(sign === '-' ? -wall : wall, Number(logical), text);
}

/** Formats a timestamp as wall time and ten-digit counter: `1718000000123.0000000007`. */
export function formatDecimalTimestamp(timestamp: HybridTimestamp): string {
  const { wallMs, logical } = checkTimestamp(timestamp);
  return `${wallMs}.${String(logical).padStart(DECIMAL_DIGITS, '0')}`;
}

/**
 * Parses the output of {@link formatDecimalTimestamp}. Trailing zeros are optional.
 * @throws {ClockError} `CLOCK_MALFORMED`
 */
export function parseDecimalTimestamp(text: string): HybridTimestamp {
  assertArgument(typeof text === 'string', 'text must be a string');
  const [, wall, count = ''] = /^(\d+)(?:\.(\d{1,10}))?$/.exec(text) ?? throwMalformed(text);
  return checked(Number(wall), Number(count.padEnd(DECIMAL_DIGITS, '0')), text);
}

/** A timestamp with the name of the node that issued it. */
export interface NodeTimestamp extends HybridTimestamp {
  /** Breaks ties between the equal timestamps of different nodes. */
  readonly node: string;
}

/**
 * Formats a timestamp as UTC time, hexadecimal counter and node:
 * `2024-06-10T06:13:20.123Z-0007-berlin`. Compared with `<` or as bytes, such texts sort by timestamp
 * and then by node, so they order the events of all nodes totally.
 * @throws {RangeError} for a time outside the years 1970 to 9999, or a counter above 65,535
 */
export function formatSortableTimestamp(timestamp: HybridTimestamp, node: string): string {
  checkFits(timestamp);
  const { wallMs, logical } = timestamp;
  if (wallMs > MAX_SORTABLE_WALL_MS) {
    throw new RangeError(`a sortable timestamp must precede the year 10000, got ${wallMs} ms`);
  }
  const counter = logical.toString(16).toUpperCase().padStart(4, '0');
  return `${new Date(wallMs).toISOString()}-${counter}-${checkReplicaId(node)}`;
}

/**
 * Parses the output of {@link formatSortableTimestamp}.
 * @throws {ClockError} `CLOCK_MALFORMED`
 */
export function parseSortableTimestamp(text: string): NodeTimestamp {
  assertArgument(typeof text === 'string', 'text must be a string');
  const [, time = '', day, counter = '', node = ''] = SORTABLE.exec(text) ?? throwMalformed(text);
  const wallMs = Date.parse(time);
  // `Date.parse` also accepts days that do not exist, such as February 30.
  if (!(wallMs >= 0) || new Date(wallMs).getUTCDate() !== Number(day)) throwMalformed(text);
  return { wallMs, logical: Number.parseInt(counter, 16), node };
}

function digitsOf(unit: WallUnit): number {
  assertArgument(Object.keys(DIGITS).includes(unit), 'unit must be ms, us or ns');
  return DIGITS[unit];
}

function checked(wallMs: number, logical: number, text: string): HybridTimestamp {
  if (!Number.isSafeInteger(wallMs) || Math.abs(logical) > MAX_LOGICAL) throwMalformed(text);
  // Adding 0 converts -0 to 0.
  return { wallMs: wallMs + 0, logical: logical + 0 };
}

function throwMalformed(text: string): never {
  const shown = text.length > 60 ? `${text.slice(0, 60)}...` : text;
  throw new ClockError('CLOCK_MALFORMED', `invalid hybrid timestamp ${JSON.stringify(shown)}`);
}
