/**
 * Reads the entries of a local index from all shards.
 *
 * Each shard is read once, conditional on the ownership keys of all the ranges that it serves.
 * Entries of records outside those ranges are ignored: a move has copied them there early, or has
 * not deleted them yet. So every span of the key space is read from exactly one owner, and only the
 * spans whose owner has changed are read again.
 */
import { corrupt } from '../format/envelope.ts';
import {
  compare,
  compareEnds,
  concat,
  contains,
  intersect,
  type Span,
  successor,
} from '../format/keys.ts';
import { DATA_START, systemKey } from '../format/layout.ts';
import { rangeAt, rangeIndex } from '../format/map.ts';
import { assertReady, type ListedIndex } from '../index-entries/definition.ts';
import { decodeIndexKey, encodeLeadingParts, type IndexPart } from '../index-entries/encoding.ts';
import type { Interval } from '../index-entries/query.ts';
import { read } from '../routing/reads.ts';
import { Rerouted, type Route, type RoutedCall, type Router } from '../routing/router.ts';
import type { Shard } from '../shards.ts';
import { settled } from './records.ts';

const MAX_READ_ENTRIES = 10_000;

/** An entry of a local index. */
export interface Hit {
  /** The entry's key in its shard. */
  readonly entryKey: Uint8Array;
  readonly position: Uint8Array;
  readonly indexKey: IndexPart[];
  /** The user's key of the record, and its placement key. */
  readonly key: Uint8Array;
  readonly placed: Uint8Array;
}

/** The part of a route that is yet to be read. */
interface Part extends Span {
  readonly route: Route;
}

/** Begins the key of every entry of an index. The entry's position follows. */
export function entryPrefix({ id }: ListedIndex): Uint8Array {
  return systemKey('index', encodeLeadingParts(BigInt(id)));
}

/** The first `interval.limit` entries of the interval, in its direction. */
export async function gather(
  router: Router,
  index: ListedIndex,
  interval: Interval,
  call: RoutedCall,
): Promise<Hit[]> {
  const order = (a: Hit, b: Hit): number =>
    (interval.reverse ? -1 : 1) * compare(a.position, b.position);
  let hits: Hit[] = [];
  let pending: Span[] = [{ start: DATA_START }];
  await router.run(call, async () => {
    const { parts, unserved } = await locate(router, pending, call);
    // The checks of a unique index also read it while it is being built.
    if (index.state === 'ready') assertReady(router.map, index);
    const left = new Set<Span>([...parts, ...unserved]);
    const readGroup = async (group: Part[]): Promise<void> => {
      const found = await readShard(router, index, group, interval, call);
      hits = hits.concat(found).sort(order).slice(0, interval.limit);
      for (const part of group) left.delete(part);
    };
    try {
      await settled(groupByShard(parts, router.limits.maxBatchWrites).map(readGroup));
    } finally {
      pending = [...left];
    }
    if (pending.length > 0) throw new Rerouted('a range is being moved');
  });
  return hits;
}

/** Divides spans among the routes that serve them. */
async function locate(
  router: Router,
  spans: readonly Span[],
  call: RoutedCall,
): Promise<{ parts: Part[]; unserved: Span[] }> {
  const parts: Part[] = [];
  const unserved: Span[] = [];
  for (const { start: first, end } of spans) {
    for (let start: Uint8Array | undefined = first; start && compareEnds(start, end) < 0;) {
      const route: Route | undefined = await router.route(start, call).catch((error) => {
        if (error instanceof Rerouted) return undefined;
        throw error;
      });
      const span: Span = intersect(route ?? rangeAt(router.map, rangeIndex(router.map, start)), {
        start,
        end,
      })!;
      if (route) parts.push({ ...span, route });
      else unserved.push(span);
      start = span.end;
    }
  }
  return { parts, unserved };
}

/**
 * Groups the spans to read by shard. One read can be conditional on at most `size` ownership keys,
 * so a shard with more spans gets several groups.
 */
function groupByShard(parts: readonly Part[], size: number): Part[][] {
  const groups: Part[][] = [];
  const open = new Map<Shard, Part[]>();
  for (const part of parts) {
    const group = open.get(part.route.shard);
    if (group && group.length < size) group.push(part);
    else open.set(part.route.shard, groups[groups.push([part]) - 1]!);
  }
  return groups;
}

async function readShard(
  router: Router,
  index: ListedIndex,
  parts: readonly Part[],
  interval: Interval,
  call: RoutedCall,
): Promise<Hit[]> {
  const routes = [...new Set(parts.map(({ route }) => route))];
  const { shard } = routes[0]!;
  const prefix = entryPrefix(index);
  const { reverse } = interval;
  let gte = concat(prefix, interval.gte);
  let lt = concat(prefix, interval.lt);
  const hits: Hit[] = [];
  // The pages grow, because most entries may belong to other spans.
  for (let size = interval.limit; hits.length < interval.limit; size *= 4) {
    const bounds = { gte, lt, reverse, limit: Math.min(size, MAX_READ_ENTRIES) };
    shard.requests += 1;
    const { entries, more } = await read(router, routes, call, (options) =>
      shard.kv.range(bounds, options),
    );
    for (const { key: entryKey } of entries) {
      const position = entryKey.subarray(prefix.length);
      const { parts: indexKey, rest: key } = decodePosition(position);
      const placed = router.layout.place(key);
      if (parts.some((part) => contains(part, placed)))
        hits.push({ entryKey, position, indexKey, key, placed });
    }
    if (!more) break;
    if (reverse) lt = entries.at(-1)!.key;
    else gte = successor(entries.at(-1)!.key);
  }
  return hits;
}

function decodePosition(position: Uint8Array): ReturnType<typeof decodeIndexKey> {
  try {
    return decodeIndexKey(position);
  } catch (cause) {
    throw corrupt('an index entry', cause);
  }
}
