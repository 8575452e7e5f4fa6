/**
 * Routes `range` calls. The requested keys are read from their shards one range at a time, each
 * read conditional on that range's ownership key. With hash partitioning every slot is read, and
 * the results are merged (slot-merge.ts). A page does not show one instant across ranges or slots.
 */
import { type Entry, MAX_PAGE_BYTES, type Page, type PageRequest, type ReadCall } from '@ds/kv';
import { compareEnds, intersect, type Span, successor } from '../format/keys.ts';
import { count, get, read, userEntry } from './reads.ts';
import type { RoutedCall, Router } from './router.ts';
import { SlotMerge } from './slot-merge.ts';

export async function range(router: Router, request: PageRequest, call: ReadCall): Promise<Page> {
  const spans = router.layout.spans(request.gte, request.lt);
  const page = await (spans.length === 1
    ? scanSpan(router, spans[0]!, request, call)
    : new SlotMerge(spans, request, (span, limit) =>
        scanSpan(router, span, { limit, reverse: request.reverse }, call),
      ).page());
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
  for (let { start, end } = span; compareEnds(start, end) < 0;) {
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
