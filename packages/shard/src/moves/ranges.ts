/** Pure queries and edits of the map's ranges. */
import { compare, intersect, type Span } from '../format/keys.ts';
import {
  type MapRange,
  type Move,
  rangeAt,
  rangeIndex,
  rangesOf,
  type ShardMap,
} from '../format/map.ts';

/**
 * The next keys that `move` must transfer: its first part that lies within one range and is not yet
 * on the target shard. Undefined if the move is complete.
 */
export function nextSpan(map: ShardMap, move: Move): Span | undefined {
  for (const range of rangesOf(map)) {
    const span = range.shard === move.to ? undefined : intersect(range, move);
    if (span) return span;
  }
  return undefined;
}

export function rangeOf(map: ShardMap, placed: Uint8Array): MapRange & Span {
  return rangeAt(map, rangeIndex(map, placed));
}

/** The range that ends at `placed`, if that is a boundary. */
export function rangeBefore(map: ShardMap, placed: Uint8Array): (MapRange & Span) | undefined {
  const index = rangeIndex(map, placed);
  const isBoundary = index > 0 && compare(map.ranges[index]!.start, placed) === 0;
  return isBoundary ? rangeAt(map, index - 1) : undefined;
}

/**
 * Returns the map's ranges with the given range put in place of whatever covered its keys. An old
 * range that extends beyond the new one is shortened, and keeps its id.
 */
export function assign(map: ShardMap, { id, shard, start, end }: MapRange & Span): MapRange[] {
  const ranges = map.ranges.filter((range) => compare(range.start, start) < 0);
  ranges.push({ id, start, shard });
  if (!end) return ranges;
  const [next, ...rest] = map.ranges.slice(rangeIndex(map, end));
  return [...ranges, { ...next!, start: end }, ...rest];
}
