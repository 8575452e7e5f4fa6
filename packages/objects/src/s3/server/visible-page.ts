/**
 * One page of a listing, without the objects of unfinished uploads.
 *
 * Cost: the hidden objects are one range of keys, which is skipped with one seek. Until that range
 * is passed the reads start small and double, so a page reads at most twice its entries, and 16 more.
 */
import { positionOf } from '../../listing.ts';
import type { ListOptions, ObjectPage, ObjectStore } from '../../object-store.ts';
import { UPLOADS_PREFIX } from './exchange.ts';

export interface Listing extends ListOptions {
  readonly prefix: string;
  readonly after: string;
  readonly limit: number;
}

/** The server's own keys under the prefix are ASCII, and so come before this one. */
const PAST_UPLOADS = `${UPLOADS_PREFIX}\u{10ffff}`;
const FIRST_READ_ENTRIES = 16;

const isHidden = (name: string): boolean => name.startsWith(UPLOADS_PREFIX);
const isPast = (name: string): boolean => positionOf(name) >= positionOf(PAST_UPLOADS);

/** A truncated page is never empty, because version 1 continues from its last key. */
export async function visiblePage(store: ObjectStore, listing: Listing): Promise<ObjectPage> {
  const { prefix, limit, signal } = listing;
  const objects: ObjectPage['objects'] = [];
  const prefixes: string[] = [];
  if (limit === 0 || isHidden(prefix)) return { objects, prefixes, cursor: undefined };
  let { after, cursor } = listing;
  let hasPassed = !UPLOADS_PREFIX.startsWith(prefix) || isPast(after);
  for (let entries = FIRST_READ_ENTRIES; ; entries *= 2) {
    const room = limit - objects.length - prefixes.length;
    const read = { after, cursor, limit: hasPassed ? room : Math.min(room, entries) };
    const page: ObjectPage = await store.list({ ...listing, ...read });
    objects.push(...page.objects.filter(({ key }) => !isHidden(key)));
    for (const each of page.prefixes.filter((name) => !isHidden(name))) {
      // A delimiter such as `.` rolls the hidden keys up into a shorter prefix.
      const isShared = UPLOADS_PREFIX.startsWith(each);
      if (!isShared || (await hasVisibleKey(store, each, signal))) prefixes.push(each);
    }
    cursor = page.cursor;
    if (cursor === undefined || objects.length + prefixes.length === limit) {
      return { objects, prefixes, cursor };
    }
    const last = lastOf(page);
    if (!hasPassed && isHidden(last)) {
      after = PAST_UPLOADS;
      cursor = undefined;
    }
    hasPassed ||= isHidden(last) || isPast(last);
  }
}

/** The greatest key or prefix of a page. */
export function lastOf({ objects, prefixes }: ObjectPage): string {
  const [key, prefix] = [objects.at(-1)?.key ?? '', prefixes.at(-1) ?? ''];
  return positionOf(key) > positionOf(prefix) ? key : prefix;
}

async function hasVisibleKey(
  store: ObjectStore,
  prefix: string,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  return (await visiblePage(store, { prefix, after: '', limit: 1, signal })).objects.length > 0;
}
