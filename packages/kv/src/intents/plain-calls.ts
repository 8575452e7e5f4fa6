/** The steps of a plain read or write in a store whose keys may hold intents. */
import { type CheckedWrite, MAX_PAGE_BYTES } from '../backend.ts';
import { conflict, holds } from '../errors.ts';
import type { Entry, Page } from '../kv.ts';
import { encodeStored, peekStored } from './format.ts';

export const TOMBSTONE: Uint8Array = /* @__PURE__ */ encodeStored({ type: 'tombstone' });
const MIN_REFILL_ENTRIES = 100;

/** A cheap test that every envelope and every reserved key passes. */
export function mayBeInternal({ key, value }: Entry): boolean {
  return value[0] === TOMBSTONE[0] || key[0] === 0;
}

/** The user's view of a stored page. `committed` returns undefined to hide an entry. */
export async function committedPage(
  first: Page,
  limit: number,
  committed: (entry: Entry) => Promise<Entry | undefined>,
  pageAfter: (key: Uint8Array, limit: number) => Promise<Page>,
): Promise<Page> {
  const entries: Entry[] = [];
  let bytes = 0;
  // Hidden keys do not count towards the limit, so further pages fill it up.
  for (let page = first; ;) {
    for (const entry of await Promise.all(page.entries.map(committed))) {
      if (entry === undefined) continue;
      if (entries.length === limit) return { entries, more: true };
      entries.push(entry);
      bytes += entry.key.length + entry.value.length;
    }
    const isFull = entries.length === limit || bytes >= MAX_PAGE_BYTES;
    if (isFull || !page.more) return { entries, more: page.more };
    const wanted = Math.max(limit - entries.length, MIN_REFILL_ENTRIES);
    page = await pageAfter(page.entries.at(-1)!.key, wanted);
  }
}

/** Wraps a value that could be mistaken for an envelope. */
export function escaped(write: CheckedWrite): CheckedWrite {
  if (write.type !== 'put' || write.value[0] !== TOMBSTONE[0]) return write;
  return { ...write, value: encodeStored({ type: 'value', value: write.value }) };
}

/** Evaluates the caller's condition, and replaces it by the version of `entry`. */
export function conditionalOn(
  entry: Entry | undefined,
  write: CheckedWrite,
  index: number,
): CheckedWrite {
  const exists = entry !== undefined && peekStored(entry.key, entry.value).type !== 'tombstone';
  const version = exists ? entry.version : undefined;
  if (write.if && !holds(write.if, version)) throw conflict(write.key, version, index);
  return { ...write, if: entry ? { version: entry.version } : 'absent' };
}
