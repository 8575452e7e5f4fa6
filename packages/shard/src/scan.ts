/**
 * Routing of `range`. A span of placement keys is read range by range, each under its fence. By
 * hash there is one span per slot, and their pages are merged. A page is not a snapshot across
 * ranges or slots.
 */
import { type Entry, MAX_PAGE_BYTES, type Page, type PageRequest, type ReadCall } from '@ds/kv';
import { compare, compareEnds, intersect, type Span, successor } from './keys.ts';
import { count, get, read, userEntry } from './reads.ts';
import type { RoutedCall, Router } from './router.ts';

/** The slots that are read concurrently. Bounds the memory of a range. */
const CONCURRENT_SLOTS = 64;

export async function range(router: Router, request: PageRequest, call: ReadCall): Promise<Page> {
  const spans = router.layout.spans(request.gte, request.lt);
  const page = await (spans.length === 1
    ? scanSpan(router, spans[0]!, request, call)
    : mergeSlots(router, spans, request, call));
  if (call.fence.length === 0) return page;
  // A version never recurs, so a fence that holds after the read has held throughout.
  await get(router, call.fence[0]!.key, call);
  return page;
}

/** Reads one page of the user's entries in a span of placement keys. */
export async function scanSpan(
  router: Router,
  span: Span,
  { limit, reverse }: Pick<PageRequest, 'limit' | 'reverse'>,
  call: RoutedCall,
): Promise<Page> {
  const entries: Entry[] = [];
  let bytes = 0;
  for (let { start, end } = span; compareEnds(start, end) < 0; ) {
    const isFull = entries.length === limit || bytes >= MAX_PAGE_BYTES;
    const { part, shard, page } = await router.run(call, async () => {
      const route = await router.route(reverse ? end : start, call, reverse);
      const { shard } = route;
      const part = intersect(route, { start, end })!;
      // Once the page is full, one more entry is sought only to decide `more`.
      const bounds = {
        gte: part.start,
        lt: part.end,
        limit: isFull ? 1 : limit - entries.length,
        reverse,
      };
      count(router, part.start, shard);
      return {
        part,
        shard,
        page: await read(router, [route], call, (options) => shard.kv.range(bounds, options)),
      };
    });
    const last = page.more ? page.entries.at(-1)!.key : undefined;
    const next = reverse ? (last?.slice() ?? part.start) : last ? successor(last) : part.end;
    for (const stored of page.entries) {
      const entry = userEntry(router, shard, stored);
      if (!entry) continue;
      if (isFull) return { entries, more: true };
      entries.push(entry);
      bytes += entry.key.length + entry.value.length;
    }
    // With an index, the entries that follow may all be tombstones.
    const isDone = entries.length === limit || bytes >= MAX_PAGE_BYTES;
    if (isDone && page.more && router.map.indexes.length === 0) return { entries, more: true };
    if (!next) break;
    if (reverse) end = next;
    else start = next;
  }
  return { entries, more: false };
}

/**
 * Reads a share of `limit` from every slot. A slot whose share ends before the page does is read
 * again from its start, so that the entries of one slot come from one read.
 */
async function mergeSlots(
  router: Router,
  spans: readonly Span[],
  { limit, reverse }: PageRequest,
  call: RoutedCall,
): Promise<Page> {
  const order = (a: Entry, b: Entry): number => (reverse ? -1 : 1) * compare(a.key, b.key);
  const share = Math.min(limit, Math.ceil((2 * limit) / spans.length) + 4);
  let entries: Entry[] = [];
  /** The entries after this one are incomplete. */
  let horizon: Entry | undefined;
  const endAt = (entry: Entry): void => {
    if (!horizon || order(entry, horizon) < 0) horizon = entry;
  };
  const merge = (pages: readonly Page[]): Entry[] =>
    [...entries, ...pages.flatMap((page) => page.entries)].sort(order);
  for (let first = 0; first < spans.length; first += CONCURRENT_SLOTS) {
    const group = spans.slice(first, first + CONCURRENT_SLOTS);
    const shares = await Promise.all(
      group.map((span) => scanSpan(router, span, { limit: share, reverse }, call)),
    );
    const cutoff = merge(shares)[limit - 1];
    const pages = await Promise.all(
      shares.map((page, i) => {
        const isShort = page.more && page.entries.length === share && share < limit;
        const isNeeded = isShort && (!cutoff || order(page.entries.at(-1)!, cutoff) < 0);
        return isNeeded ? scanSpan(router, group[i]!, { limit, reverse }, call) : page;
      }),
    );
    for (const page of pages) if (page.more) endAt(page.entries.at(-1)!);
    const merged = merge(pages);
    let bytes = 0;
    entries = [];
    for (const entry of merged) {
      if (horizon && order(entry, horizon) > 0) break;
      if (entries.length === limit || bytes >= MAX_PAGE_BYTES) {
        endAt(entries.at(-1)!);
        break;
      }
      entries.push(entry);
      bytes += entry.key.length + entry.value.length;
    }
  }
  return { entries, more: horizon !== undefined };
}
