/**
 * Finds the shard map, which `moveMap` may have moved away from the store given as `map`.
 *
 * A move of the map has three steps:
 * 1. Replace the map, by compare-and-set, with a forward: a record that names the target store and
 *    contains the map. This is the commit point.
 * 2. Write that map to the target, unless the target has a later map or forward. Any router that
 *    reads the forward does this.
 * 3. Remove the map from the forward, so that the old map is not written again if the target is
 *    erased later.
 *
 * Invariant: at most one store holds a map that can be changed.
 */
import { deadline } from '@ds/clock';
import { argument, orAborted } from '@ds/internal';
import { type Kv, KvError, type Version } from '@ds/kv';
import { hasCode, REBUILD_REMEDY, ShardError } from '../errors.ts';
import { decodeDocument, encodeDocument, isCount, isDocument } from '../format/document.ts';
import { decodeMap, encodeMap, isValidMap, mapKey, type ShardMap } from '../format/map.ts';
import { decodeIdentity, IDENTITY_KEY, type Identity } from '../format/ownership.ts';
import { anyKv, type Settings } from '../options.ts';
import { putControl } from '../shards.ts';

/** The id that `connect` receives for a store of the map that is not a shard. */
export const MAP_ID = '$map';
const MAX_FORWARDS = 64;

export interface StoredMap {
  readonly map: ShardMap;
  readonly store: Kv;
  /** Valid only in `store`. */
  readonly version: Version;
}

/** A shard, or {@link MAP_ID}. */
export interface MapLocation {
  readonly id: string;
  readonly address?: string | undefined;
}

export interface Forward {
  readonly storeId: string;
  /** The first epoch of the map in the target. */
  readonly epoch: number;
  readonly to: MapLocation;
  /** Present until the target has it. */
  readonly map?: ShardMap | undefined;
}

type Found = { readonly version: Version } & (
  | { readonly map: ShardMap; readonly forward?: undefined }
  | { readonly map?: undefined; readonly forward: Forward }
);

export class MapStore {
  readonly #options: Settings;
  readonly #key: Uint8Array;
  /** The router's handles by shard id. */
  readonly #handles: ReadonlyMap<string, Kv>;
  /** The targets of forwards, by the forward's epoch. */
  readonly #targets = new Map<number, Kv>();
  readonly #connected: Kv[] = [];

  constructor(options: Settings, handles: ReadonlyMap<string, Kv>) {
    this.#options = options;
    this.#key = mapKey(options.name);
    this.#handles = handles;
  }

  /**
   * Reads the map, starting in the store where it was last `known` to be. If that store is erased
   * or unreachable, the shards are searched, because the map may have moved to one of them.
   */
  async read(known: StoredMap | undefined, signal?: AbortSignal): Promise<StoredMap | undefined> {
    const start = known?.store ?? this.#options.map;
    try {
      return (await this.#follow(start, signal)) ?? (await this.#search(start, known, signal));
    } catch (error) {
      if (!known || !hasCode(error, 'KV_UNAVAILABLE', 'KV_CLOSED') || signal?.aborted) throw error;
      const moved = await this.#search(start, known, signal);
      if (moved) return moved;
      throw error;
    }
  }

  /** Replaces `stored` by `map`. @throws {KvError} `KV_CONFLICT` if it has changed or moved */
  async write(stored: StoredMap, map: ShardMap, signal: AbortSignal): Promise<StoredMap> {
    const { store } = stored;
    return { map, store, version: await this.#put(store, encodeMap(map), stored.version, signal) };
  }

  /** Step 1. The next read completes the move. @throws {KvError} `KV_CONFLICT` */
  async forward(
    stored: StoredMap,
    map: ShardMap,
    target: { readonly kv: Kv; readonly to: MapLocation },
    signal: AbortSignal,
  ): Promise<void> {
    const { storeId, epoch } = map;
    this.#targets.set(epoch, target.kv);
    const forward = encodeForward({ storeId, epoch, to: target.to, map });
    try {
      await this.#put(stored.store, forward, stored.version, signal);
    } catch (error) {
      if (!hasCode(error, 'KV_UNCERTAIN')) this.#targets.delete(epoch);
      throw error;
    }
  }

  /** The map or forward in one store. */
  async find(store: Kv, signal: AbortSignal | undefined): Promise<Found | undefined> {
    const entry = await store.get(this.#key, { consistency: 'linearizable', signal });
    if (!entry) return undefined;
    const { value, version } = entry;
    return isDocument('forward', value)
      ? { forward: decodeForward(value), version }
      : { map: decodeMap(value), version };
  }

  async close(): Promise<void> {
    await Promise.all(this.#connected.splice(0).map((kv) => kv.close()));
  }

  async #follow(start: Kv, signal: AbortSignal | undefined): Promise<StoredMap | undefined> {
    let store = start;
    for (let forwards = 0; forwards < MAX_FORWARDS; forwards += 1) {
      const found = await this.find(store, signal);
      if (!found?.forward) return found && { map: found.map, store, version: found.version };
      const { map, ...bare } = found.forward;
      const target = await this.#open(found.forward, signal);
      if (map) {
        await this.#install(target, map, signal);
        await this.#put(store, encodeForward(bare), found.version, signal).catch(ignoreConflict);
      }
      store = target;
    }
    const message = `the stores of the map of '${this.#options.name}' forward to each other, as after a restore; ${REBUILD_REMEDY}`;
    throw new ShardError('SHARD_FOREIGN', message);
  }

  async #install(target: Kv, map: ShardMap, signal: AbortSignal | undefined): Promise<void> {
    const found = await this.find(target, signal);
    const held = found?.map ?? found?.forward;
    // A forward of this very epoch is the source's own, reached through another handle.
    const isLater = held && held.epoch >= map.epoch + Number(found?.forward !== undefined);
    if (isLater || (held && held.storeId !== map.storeId)) return;
    // After a conflict, another reader has installed it.
    await this.#put(target, encodeMap(map), found?.version, signal).catch(ignoreConflict);
  }

  async #open({ storeId, epoch, to }: Forward, signal: AbortSignal | undefined): Promise<Kv> {
    const cached = this.#targets.get(epoch);
    if (cached) return cached;
    const isTarget = async (kv: Kv): Promise<boolean> => {
      if (to.id === MAP_ID) return true;
      const identity = await identityOf(kv, signal);
      return identity?.storeId === storeId && identity.shard === to.id;
    };
    const handle = this.#handles.get(to.id);
    let kv = handle && (await isTarget(handle)) ? handle : undefined;
    if (!kv && this.#options.connect && (to.id !== MAP_ID || to.address !== undefined)) {
      const connected = await connectTo(this.#options.connect, to);
      this.#connected.push(connected);
      if (await isTarget(connected)) kv = connected;
    }
    if (!kv) {
      const target = to.id === MAP_ID ? 'another store' : `shard '${to.id}'`;
      const message = `the map of '${this.#options.name}' has moved to ${target}, of which this router has no handle; pass that store as map or, if it is lost, call rebuildMap()`;
      throw new ShardError('SHARD_UNKNOWN', message);
    }
    this.#targets.set(epoch, kv);
    return kv;
  }

  /**
   * Looks in the shards for a map of this sharded store that is newer than the `known` one, and
   * returns the newest. Shards that do not answer are skipped.
   */
  async #search(
    searched: Kv,
    known: StoredMap | undefined,
    outer: AbortSignal | undefined,
  ): Promise<StoredMap | undefined> {
    const { clock, timeoutMs, map: given } = this.#options;
    using limit = deadline(clock, timeoutMs / 10, outer);
    const { signal } = limit;
    const look = async (kv: Kv): Promise<StoredMap | undefined> => {
      const stored = await this.#follow(kv, signal);
      const storeId = known?.map.storeId ?? (stored && (await identityOf(kv, signal))?.storeId);
      const isNewer = stored && stored.map.epoch > (known?.map.epoch ?? 0);
      return isNewer && stored.map.storeId === storeId ? stored : undefined;
    };
    const stores = [...new Set([given, ...this.#handles.values()])].filter(
      (kv) => kv !== searched && kv.guarantees.reads.includes('linearizable'),
    );
    const results = await Promise.allSettled(stores.map((kv) => orAborted(look(kv), signal)));
    return results
      .flatMap((result) => (result.status === 'fulfilled' && result.value) || [])
      .sort((a, b) => b.map.epoch - a.map.epoch)[0];
  }

  #put(
    store: Kv,
    value: Uint8Array,
    version: Version | undefined,
    signal: AbortSignal | undefined,
  ) {
    return putControl(store, { key: this.#key, value }, version, signal);
  }
}

export function encodeForward(forward: Forward): Uint8Array {
  return encodeDocument('forward', forward);
}

/** @throws {KvError} `KV_CORRUPT` */
export function decodeForward(stored: Uint8Array): Forward {
  return decodeDocument<Forward>(
    'forward',
    stored,
    ({ storeId, epoch, to, map }) =>
      [storeId, to.id].every((text) => typeof text === 'string') &&
      isCount(epoch) &&
      (!map || isValidMap(map)),
  );
}

export async function identityOf(kv: Kv, signal?: AbortSignal): Promise<Identity | undefined> {
  const stored = await kv.get(IDENTITY_KEY, { signal });
  return stored && decodeIdentity(stored.value);
}

export async function connectTo(
  connect: NonNullable<Settings['connect']>,
  { id, address }: MapLocation,
): Promise<Kv> {
  let kv: Kv;
  try {
    kv = await connect(id, address);
  } catch (cause) {
    const message = `cannot connect to shard '${id}' (${cause}); check its address and retry`;
    throw new KvError('KV_UNAVAILABLE', message, { cause });
  }
  return argument('the result of connect', kv, anyKv);
}

function ignoreConflict(error: unknown): void {
  if (!hasCode(error, 'KV_CONFLICT')) throw error;
}
