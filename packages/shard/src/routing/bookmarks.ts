/**
 * A bookmark of a sharded store holds the map's epoch, and the positions of each shard's own
 * bookmark under the source `<shard number> <length of the store's id> <store's id><source>`.
 */
import { Bookmark } from '@ds/kv';
import type { ShardMap } from '../format/map.ts';
import type { Shard } from '../shards.ts';

const MAP_SOURCE = 'map';
const SHARD_SOURCE = /^(\d+) ([1-9]\d*) (.+)$/s;

/** The newest epoch that the session has seen. Rejects a bookmark of another store. */
export function sessionEpoch(map: ShardMap, bookmark: Bookmark): number {
  return bookmark.positions(map.storeId).get(MAP_SOURCE)?.epoch ?? 0;
}

/** Calls a shard with its part of `bookmark`, and then advances `bookmark`, also on failure. */
export async function inSession<T>(
  router: { readonly map: ShardMap },
  shard: Shard,
  bookmark: Bookmark,
  call: (own: Bookmark) => Promise<T>,
): Promise<T> {
  const { storeId, shards, nextId } = router.map;
  const own = new Bookmark();
  for (const [source, at] of bookmark.positions(storeId)) {
    const [, number, length, rest = ''] = SHARD_SOURCE.exec(source) ?? [];
    // Drop the bookmark's positions for a shard that has left the map. Shard numbers are never
    // reused, so those positions would only take up space.
    const isRemoved = Number(number) < nextId && !shards.some((s) => s.number === Number(number));
    if (isRemoved && sessionEpoch(router.map, bookmark) <= router.map.epoch)
      bookmark.forget(storeId, source, at);
    if (Number(number) !== shard.number) continue;
    own.advance(rest.slice(0, Number(length)), rest.slice(Number(length)), at);
  }
  // Tie the bookmark to this store before the call. A bookmark of another store then fails here,
  // and not after a write has been applied.
  bookmark.advance(storeId, MAP_SOURCE, { epoch: 0, position: 0 });
  try {
    return await call(own);
  } finally {
    bookmark.advance(storeId, MAP_SOURCE, { epoch: router.map.epoch, position: 0 });
    for (const [source, at] of own.store === undefined ? [] : own.positions(own.store)) {
      bookmark.advance(storeId, `${shard.number} ${own.store!.length} ${own.store}${source}`, at);
    }
  }
}
