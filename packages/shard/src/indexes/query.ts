/**
 * Translates an index query into an interval of positions. A position is an encoded index key
 * followed by the record's key, so it is unique, and independent of the shard that holds the record.
 * A cursor is the last position of a page.
 */
import { checkOptions, flag, integer, text, validator } from '@ds/internal';
import type { Entry } from '@ds/kv';
import { compare, concat, EMPTY, prefixEnd, successor } from '../keys.ts';
import { encodeIndexKey, encodeLeadingParts, type IndexKey, type IndexPart } from './encoding.ts';

/** A key matches if it satisfies every field. A bound compares only as many parts as it has. */
export interface IndexQuery {
  readonly eq?: IndexKey | undefined;
  /** An array gives whole leading parts. A bare string or bytes begins the first part. */
  readonly prefix?: IndexKey | undefined;
  readonly gt?: IndexKey | undefined;
  readonly gte?: IndexKey | undefined;
  readonly lt?: IndexKey | undefined;
  readonly lte?: IndexKey | undefined;
  /** From 1 to 10,000. @default 100 */
  readonly limit?: number | undefined;
  readonly reverse?: boolean | undefined;
  /** The `cursor` of the previous page of the same query. */
  readonly cursor?: string | undefined;
}

/** A record, with the index key under which the query found it. */
export interface IndexEntry extends Entry {
  readonly indexKey: IndexPart[];
}

export interface IndexPage {
  readonly entries: IndexEntry[];
  /** Absent on the last page. */
  readonly cursor?: string;
}

/** The positions from `gte` up to `lt`. Empty if `gte` is not below `lt`. */
export interface Interval {
  readonly gte: Uint8Array;
  readonly lt: Uint8Array;
  readonly limit: number;
  readonly reverse: boolean;
}

const CURSOR_VERSION = 1;
/** Above every type tag. */
const LAST = /* @__PURE__ */ Uint8Array.of(0xff);
/** The encoder validates index keys. */
const anyKey = /* @__PURE__ */ validator('an index key', () => true);

export function planQuery(index: string, given: IndexQuery | undefined): Interval {
  const query = checkOptions<IndexQuery>('query', given, {
    eq: anyKey,
    prefix: anyKey,
    gt: anyKey,
    gte: anyKey,
    lt: anyKey,
    lte: anyKey,
    limit: integer(1, 10_000),
    reverse: flag,
    cursor: text,
  });
  const { limit = 100, reverse = false } = query;
  const lower: Uint8Array[] = [EMPTY];
  const upper: Uint8Array[] = [LAST];
  const startsWith = (prefix: Uint8Array) => {
    lower.push(prefix);
    upper.push(prefixEnd(prefix) ?? LAST);
  };
  if (query.eq !== undefined) startsWith(encodeIndexKey(query.eq));
  if (query.prefix !== undefined) {
    const isPartial = typeof query.prefix === 'string' || query.prefix instanceof Uint8Array;
    startsWith(encodeLeadingParts(query.prefix).subarray(0, isPartial ? -2 : undefined));
  }
  if (query.gte !== undefined) lower.push(encodeLeadingParts(query.gte));
  if (query.gt !== undefined) lower.push(concat(encodeLeadingParts(query.gt), LAST));
  if (query.lt !== undefined) upper.push(encodeLeadingParts(query.lt));
  if (query.lte !== undefined) upper.push(concat(encodeLeadingParts(query.lte), LAST));
  if (query.cursor !== undefined) {
    const position = decodeCursor(index, reverse, query.cursor);
    if (reverse) upper.push(position);
    else lower.push(successor(position));
  }
  return { gte: lower.sort(compare).at(-1)!, lt: upper.sort(compare)[0]!, limit, reverse };
}

/** The cursor that continues after `position`, as base64url. */
export function encodeCursor(index: string, reverse: boolean, position: Uint8Array): string {
  const base64 = btoa(cursorHeader(index, reverse) + binary(position));
  return base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

function cursorHeader(index: string, reverse: boolean): string {
  return binary(encodeIndexKey([BigInt(CURSOR_VERSION), index, reverse]));
}

function decodeCursor(index: string, reverse: boolean, cursor: string): Uint8Array {
  const header = cursorHeader(index, reverse);
  const isBase64 = /^[\w-]*$/.test(cursor) && cursor.length % 4 !== 1;
  const decoded = isBase64 ? atob(cursor.replaceAll('-', '+').replaceAll('_', '/')) : '';
  if (decoded.length <= header.length || !decoded.startsWith(header)) {
    throw new RangeError(
      `query: the cursor is malformed, or belongs to another index or direction; pass the cursor of the previous page of '${index}'`,
    );
  }
  return Uint8Array.from(decoded.slice(header.length), (character) => character.charCodeAt(0));
}

/** One character per byte. */
function binary(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
}
