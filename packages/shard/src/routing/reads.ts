/** Routing of `get`, and the fenced reads that ranges and writes build on. */
import {
  type Bookmark,
  type Entry,
  type Fence,
  KvError,
  type ReadCall,
  type ReadOptions,
  type Version,
} from '@ds/kv';
import { conflict, fenced, forwardGet } from '@ds/kv/internal';
import { hasCode } from '../errors.ts';
import { decodeRecord, isEnvelope, NO_ATTACHMENTS, type StoredRecord } from '../format/envelope.ts';
import { showKey } from '../format/keys.ts';
import { rangeIndex } from '../format/map.ts';
import type { Shard } from '../shards.ts';
import { inSession } from './bookmarks.ts';
import { Rerouted, type Route, type RoutedCall, type Router } from './router.ts';

export function get(router: Router, key: Uint8Array, call: ReadCall): Promise<Entry | undefined> {
  const placed = router.layout.place(key);
  const nowMs = router.clock.monotonic();
  const route =
    call.bookmark || call.fence.length > 0 ? undefined : router.cachedRoute(placed, call, nowMs);
  if (!route || router.transactionFlags.isDue(route.shard, call))
    return router.run(call, () => attemptGet(router, placed, call));
  const { shard, fence } = route;
  const { epoch } = router.map;
  count(router, placed, shard, nowMs);
  const { consistency, signal } = call;
  return forwardGet(shard.kv, placed, { consistency, fence, bookmark: undefined, signal }).then(
    (entry) => entry && userEntry(router, shard, entry),
    (error) =>
      router.run(call, () => attemptGet(router, placed, call), {
        error: router.rejected(error, route),
        epoch,
      }),
  );
}

async function attemptGet(
  router: Router,
  placed: Uint8Array,
  call: ReadCall,
): Promise<Entry | undefined> {
  const fence = placeFence(router, call.fence);
  const routes = await routesInOneShard(router, [placed, ...fence.map(({ key }) => key)], call);
  const { shard } = routes[0]!;
  count(router, placed, shard);
  for (;;) {
    const own = await resolveFence(router, routes, fence, call);
    try {
      const entry = await read(
        router,
        routes,
        call,
        (options) => shard.kv.get(placed, options),
        own,
      );
      return entry && userEntry(router, shard, entry);
    } catch (error) {
      if (!hasCode(error, 'KV_FENCED')) throw error;
      if (router.map.fixed) throw withUserKey(router, error);
      // The fence changed after it was resolved. Resolving it again decides.
      if (own.length === 0) throw error;
    }
  }
}

export function count(router: Router, placed: Uint8Array, shard: Shard, nowMs?: number): void {
  shard.requests += 1;
  router.monitor.onRequest(shard, nowMs);
  router.onRequest?.(placed, shard);
}

/** Translates an entry of a shard. Returns undefined for a tombstone. */
export function userEntry(router: Router, shard: Shard, entry: Entry): Entry | undefined {
  const key = router.layout.userKey(entry.key);
  if (router.map.fixed) return key === entry.key ? entry : { ...entry, key };
  if (!isEnvelope(entry.value))
    return { key, value: entry.value, version: shard.versionPrefix + entry.version };
  const { value, version } = decodeRecord(shard, entry);
  return value && { key, value, version };
}

/** Makes one call of a shard, with its bookmark and fenced on `routes`. Throws `Rerouted`. */
export async function send<T>(
  router: Router,
  routes: readonly Route[],
  { bookmark }: RoutedCall,
  call: (fence: readonly Fence[], bookmark: Bookmark | undefined) => Promise<T>,
): Promise<T> {
  const fence = routes.flatMap((route) => route.fence);
  try {
    if (!bookmark) return await call(fence, undefined);
    return await inSession(router, routes[0]!.shard, bookmark, (own) => call(fence, own));
  } catch (error) {
    throw router.rejected(error, ...routes);
  }
}

/** {@link send} for a read. The default level is linearizable. */
export function read<T>(
  router: Router,
  routes: readonly Route[],
  call: RoutedCall,
  run: (options: ReadOptions) => Promise<T>,
  extra: readonly Fence[] = [],
): Promise<T> {
  const { consistency = 'linearizable', signal } = call;
  const { shard } = routes[0]!;
  return send(router, routes, call, async (fence, bookmark) => {
    if (router.transactionFlags.isDue(shard, call))
      await router.transactionFlags.set(shard, signal);
    return run({ consistency, signal, bookmark, fence: [...fence, ...extra] });
  });
}

export async function readRecord(
  router: Router,
  routes: readonly Route[],
  placed: Uint8Array,
  call: RoutedCall,
): Promise<StoredRecord | undefined> {
  const { shard } = routes[0]!;
  const entry = await read(router, routes, call, (options) => shard.kv.get(placed, options));
  if (!entry || !router.map.fixed) return entry && decodeRecord(shard, entry);
  return { ...entry, storedVersion: entry.version, attachments: NO_ATTACHMENTS };
}

/** The distinct routes of some placement keys. Rejects keys of several shards. */
export async function routesInOneShard(
  router: Router,
  keys: readonly Uint8Array[],
  call: RoutedCall,
): Promise<Route[]> {
  const owner = (key: Uint8Array): string => router.map.ranges[rangeIndex(router.map, key)]!.shard;
  const stray = (): Uint8Array | undefined => keys.find((key) => owner(key) !== owner(keys[0]!));
  if (stray() && !router.map.fixed) await router.refresh(call.signal);
  const other = stray();
  if (other) {
    const [a, b] = [keys[0]!, other].map(
      (key) => `${showKey(router.layout.userKey(key))} is in shard '${owner(key)}'`,
    );
    const message = `a batch and its fence must stay within one shard, but ${a} and ${b}; use one call per shard, a transaction, or a partitionKey (in a cluster's store, partitionDelimiter)`;
    throw new KvError('KV_UNSUPPORTED', message);
  }
  const routes = new Set<Route>();
  for (const key of keys)
    routes.add(router.cachedRoute(key, call) ?? (await router.route(key, call)));
  const all = [...routes];
  if (all.some(({ shard }) => shard !== all[0]!.shard)) throw new Rerouted('the map changed');
  return all;
}

export function placeFence(router: Router, fence: readonly Fence[]): Fence[] {
  return fence.map(({ key, version }) => ({ key: router.layout.place(key), version }));
}

/** Translates a user's fence to the shard's own versions, by reading its keys. */
export async function resolveFence(
  router: Router,
  routes: readonly Route[],
  fence: readonly Fence[],
  call: RoutedCall,
): Promise<readonly Fence[]> {
  if (router.map.fixed) return fence;
  const records = await Promise.all(fence.map(({ key }) => readRecord(router, routes, key, call)));
  return fence.map(({ key, version }, i) => {
    const current = versionOf(records[i]);
    if (current === version) return { key, version: records[i]!.storedVersion };
    throw fenced(router.layout.userKey(key), current);
  });
}

/** The version that users see; undefined if the key is absent. */
export function versionOf(record: StoredRecord | undefined): Version | undefined {
  return record?.value && record.version;
}

/** Under a fixed map: restates a shard's failed condition or fence with the user's key. */
export function withUserKey(router: Router, error: unknown): unknown {
  const { code, key, version, index } = error as KvError;
  if (!key || (code !== 'KV_FENCED' && code !== 'KV_CONFLICT')) return error;
  const userKey = router.layout.userKey(key);
  return code === 'KV_FENCED' ? fenced(userKey, version) : conflict(userKey, version, index);
}
