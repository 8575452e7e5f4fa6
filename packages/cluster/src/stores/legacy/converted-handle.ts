/**
 * Lets a handle follow the conversion of its store, and accepts the bookmarks and the ids of
 * transactions that the former store has handed out. Calls and watches that began before the switch
 * continue through old-shard-view.ts.
 */
import { Bookmark, type Kv, type ReadOptions } from '@ds/kv';
import { parsePublicId, type RaftStore } from '@ds/raft-store/internal';
import type { Predecessor } from '../catalog-records.ts';
import type { StoreAccess } from '../client/store-handle.ts';

export interface Converted {
  readonly store: RaftStore;
  readonly predecessor: Predecessor;
}

/** @param converted undefined until this process has heard of the switch */
export function followConversion(
  initial: StoreAccess,
  converted: () => Converted | undefined,
): StoreAccess {
  const current = (): StoreAccess => converted()?.store ?? initial;
  return {
    closed: initial.closed,
    openKv: (onClose) => followingKv(initial.openKv(onClose), converted),
    transactions: (encoding) => current().transactions(encoding),
    resolveTransaction(id, signal) {
      const formerView = parsePublicId(id) ? undefined : converted()?.store.clientView;
      return (formerView ?? current()).resolveTransaction(id, signal);
    },
    increment: (key, amount, options) => current().increment(key, amount, options),
    query: (index, query, signal) => current().query(index, query, signal),
    changes: (request) => current().changes(request),
    snapshot: (lifetimeMs, signal) => current().snapshot?.(lifetimeMs, signal),
  };
}

function followingKv(initial: Kv, converted: () => Converted | undefined): Kv {
  let switched: { readonly kv: Kv; readonly sealed: Bookmark } | undefined;
  let isClosed = false;

  function target(): Kv {
    const found = switched || isClosed ? undefined : converted();
    if (found) {
      switched = { kv: found.store.openKv(() => {}), sealed: sealsOf(found.predecessor) };
    }
    return switched?.kv ?? initial;
  }

  /** A former bookmark cannot hold positions of the new store, so its reads are linearizable. */
  function translated<T extends ReadOptions>(options: T | undefined): T | undefined {
    const bookmark = options?.bookmark;
    if (!switched || !bookmark || bookmark.store !== switched.sealed.store) {
      return options;
    }
    bookmark.merge(switched.sealed);
    const level = options!.consistency === 'session' && { consistency: 'linearizable' };
    return { ...options!, bookmark: undefined, ...level };
  }

  async function close(): Promise<void> {
    isClosed = true;
    await Promise.all([initial.close(), switched?.kv.close()]);
  }

  return {
    guarantees: initial.guarantees,
    get: (key, options) => target().get(key, translated(options)),
    range: (bounds, options) => target().range(bounds, translated(options)),
    put: (key, value, options) => target().put(key, value, translated(options)),
    delete: (key, options) => target().delete(key, translated(options)),
    batch: (writes, options) => target().batch(writes, translated(options)),
    watch: (prefix, options) => target().watch(prefix, options),
    health: (options) => target().health!(options),
    close,
    [Symbol.asyncDispose]: close,
  };
}

/** A bookmark of the former store that has seen every seal. See "Versions and bookmarks" in `@ds/shard`. */
function sealsOf({ bookmarks, routerId }: Predecessor): Bookmark {
  if (routerId === undefined) return new Bookmark(bookmarks[0]);
  const all = new Bookmark();
  for (const [shard, text] of bookmarks.entries()) {
    const own = new Bookmark(text);
    const group = own.store!;
    for (const [source, at] of own.positions(group)) {
      all.advance(routerId, `${shard + 1} ${group.length} ${group}${source}`, at);
    }
  }
  return all;
}
