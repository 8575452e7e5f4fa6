/** The calls of the store browser's page. None writes, and none creates a store. */
import {
  checkOptions,
  type Fields,
  fromBase64,
  oneOf,
  required,
  text,
  toBase64,
} from '@ds/internal';
import { printable } from '@ds/internal/terminal';
import type { Entry } from '@ds/kv';
import type { MemberHandle } from '../../interfaces/cluster.ts';
import { indexKeyOf, type TypedIndexKey } from './index-keys.ts';

interface BrowserCall {
  readonly call: 'stores' | 'entries' | 'value';
  readonly store?: string | undefined;
  /** Without one, entries are listed by key. */
  readonly index?: string | undefined;
  /** A prefix of the keys, or of the index's keys. */
  readonly search?: string | undefined;
  /** The `next` of the previous page, or for `value` the `id` of an entry. */
  readonly from?: string | undefined;
}

const CALL: Fields<BrowserCall> = {
  call: required(oneOf('stores', 'entries', 'value')),
  store: text,
  index: text,
  search: text,
  from: text,
};
const PAGE_ENTRIES = 50;
const PREVIEW_BYTES = 200;
const MAX_VALUE_BYTES = 2 ** 18;

export async function browse(
  cluster: MemberHandle,
  body: unknown,
  signal: AbortSignal,
): Promise<object> {
  const given = checkOptions('the call', body as BrowserCall, CALL);
  const { call, store = '', index, search = '', from } = given;
  if (call === 'stores') {
    const stores = (await cluster.stores.list({ signal })).map(({ name, definition }) => {
      return { name, indexes: Object.keys(definition.indexes ?? {}) };
    });
    return { stores };
  }
  await using handle = await cluster.store(store, undefined, { signal });
  if (call === 'value') {
    const entry = await handle.get(fromBase64(from ?? ''), { signal });
    if (entry === undefined) throw new RangeError('the key has been deleted, or has expired');
    return shown(entry, MAX_VALUE_BYTES);
  }
  if (index === undefined) {
    const gt = from === undefined ? {} : { gt: fromBase64(from) };
    const page = await handle.range({ prefix: search, ...gt, limit: PAGE_ENTRIES }, { signal });
    const entries = page.entries.map((entry) => shown(entry, PREVIEW_BYTES));
    return { entries, next: page.more ? entries.at(-1)?.id : undefined };
  }
  // The cursor is the number of the prefix, a space, and the store's cursor within that prefix.
  const prefixes = prefixesOf(search);
  const [, at = '0', within] = /^(\d) (.+)$/s.exec(from ?? '') ?? [];
  const entries: object[] = [];
  for (let [step, cursor] = [Number(at), within]; step < prefixes.length; step += 1) {
    const bound = search === '' ? {} : { prefix: prefixes[step]! };
    const limit = Math.max(1, PAGE_ENTRIES - entries.length);
    const page = await handle.query(index, { ...bound, cursor, limit }, { signal });
    for (const entry of page.entries) {
      const indexKey = printable(new TextEncoder().encode(JSON.stringify(entry.indexKey)));
      entries.push({ ...shown(entry, PREVIEW_BYTES), indexKey });
    }
    if (page.cursor !== undefined) return { entries, next: `${step} ${page.cursor}` };
    cursor = undefined;
  }
  return { entries };
}

/** `10115` or `true` may be that value, or the beginning of a text. Both are listed, in index order. */
function prefixesOf(search: string): (string | Extract<TypedIndexKey, unknown[]>)[] {
  const key = indexKeyOf(search);
  // Only a string can be the beginning of a part.
  return typeof key === 'string' || Array.isArray(key) ? [key] : [[key], search];
}

/** Control characters, bidirectional overrides and binary data are escaped, so that they are visible. */
function shown({ key, value, siblings = [value], expiresAtMs }: Entry, maxBytes: number) {
  return {
    id: toBase64(key),
    key: printable(key),
    values: siblings.map((each) => printable(headOf(each, maxBytes))),
    bytes: value.length,
    isCut: siblings.some((each) => each.length > maxBytes),
    expiresAtMs,
  };
}

/** Does not end inside a UTF-8 character, which would make text look like binary data. */
function headOf(bytes: Uint8Array, maxBytes: number): Uint8Array {
  let end = maxBytes;
  while (end > maxBytes - 3 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
  return bytes.subarray(0, end);
}
