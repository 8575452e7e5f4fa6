/**
 * Rebuilds a lost or restored map from the identities and ownership keys in the shards.
 *
 * Where two shards claim a key, the newer ownership key wins, and the key is listed as a loss:
 * both may have accepted writes. A span that no shard claims belongs to a lost shard or to a piece
 * that was frozen, and goes to the shard that has most of its records.
 * The new map is far ahead in epochs and ids, so it fences off every mover and route of the old one.
 *
 * Invariant: no record is deleted. Those outside a shard's new ranges are set aside.
 */
import { argument, flag, object } from '@ds/internal';
import { expectGuarantees, type Kv, scan, type Version } from '@ds/kv';
import { hasCode, ShardError } from '../errors.ts';
import { compare, intersect, type Span, subtract, toText } from '../format/keys.ts';
import { DATA_START, Layout } from '../format/layout.ts';
import { encodeMap, type Loss, mapKey, rangesOfShard, type ShardMap } from '../format/map.ts';
import type { Identity, Ownership } from '../format/ownership.ts';
import {
  counterOf,
  readEvidence,
  readLock,
  readOwnership,
  witnessKey,
} from '../loss-detection/evidence.ts';
import { missingLossCopies, readLossCopies } from '../loss-detection/loss-copies.ts';
import { PARTIAL_TRANSACTIONS, showLosses, withLosses } from '../loss-detection/lost-writes.ts';
import { moverOf } from '../moves/mover.ts';
import { checkShardedOptions, type Settings, type ShardedOptions } from '../options.ts';
import { checkLayout, initialMap } from '../routing/create.ts';
import { identityOf, MapStore } from '../routing/map-store.ts';
import { Router } from '../routing/router.ts';
import { checkUnused, claimShard, putControl, writeControl } from '../shards.ts';

/**
 * How far the new map's epoch and ids jump ahead. Routers may have seen higher values in the lost
 * map than any shard has recorded.
 */
const MARGIN = 2 ** 24;

/** Options of {@link rebuildMap}. */
export interface RebuildOptions extends ShardedOptions {
  /** Permits a map in which some keys may have lost writes. @default false */
  readonly acceptDataLoss?: boolean | undefined;
}

/** One of the stores from which the map is rebuilt. A store without an identity record is empty. */
interface Source {
  readonly id: string;
  readonly kv: Kv;
  readonly identity: Identity | undefined;
}

interface Claim extends Span {
  readonly shard: string;
}

/**
 * Writes a new map into `map`, from the ownership keys of all the `shards`. Pass an empty store for
 * a shard that is lost. Open routers follow if they use the same `map`.
 *
 * Ranges that `lostWrites()` listed stay listed. Indexes must be built again, and
 * addresses survive only from a restored map. If the shards do not record their layout, as the
 * oldest do not, pass `by`, `slots` and `partitionKey` as at creation; for a fixed map, also
 * `splitAt` and the same order of `shards`.
 *
 * @throws {ShardError} `SHARD_DATA_LOSS`, naming the keys, unless `acceptDataLoss` is set
 */
export async function rebuildMap(options: RebuildOptions): Promise<void> {
  const { acceptDataLoss, ...rest } = argument(
    'rebuildMap: the options',
    options,
    object<RebuildOptions>('an object'),
  );
  if (acceptDataLoss !== undefined) argument('rebuildMap: acceptDataLoss', acceptDataLoss, flag);
  const settings = checkShardedOptions('rebuildMap', rest);
  expectGuarantees(settings.map, { reads: ['linearizable'], conditions: true });
  const { sources, identity } = await readSources(settings);
  const { store, version, old } = await readOldMap(settings, identity, acceptDataLoss);
  const blank = blankMap(settings, identity, old);
  const { map, losses } = blank.fixed
    ? rebuildFixed(blank, sources, old)
    : await rebuildMovable(settings, blank, sources, old);
  if (losses.length > 0 && !acceptDataLoss) {
    const shown = showLosses(new Layout(map), losses);
    const message = `a map of these shards may lose ${shown} (${PARTIAL_TRANSACTIONS}); pass every shard with its current store, or repeat the call with acceptDataLoss: true`;
    throw new ShardError('SHARD_DATA_LOSS', message);
  }
  const copies = map === old ? [] : await Promise.all(sources.map(({ kv }) => readLossCopies(kv)));
  const rebuilt = { ...map, losses: withLosses(old?.losses, [...copies.flat(), ...losses]) };
  const claim = async (): Promise<void> => {
    for (const entry of map === old ? [] : map.shards) {
      await claimShard(settings.shards[entry.id]!, map, entry);
    }
  };
  const next = { ...rebuilt, epoch: map.epoch + MARGIN, nextId: map.nextId + MARGIN };
  // `claim` writes into each store the identity record that marks it as a shard. A fixed map has no
  // ownership keys, so an empty replacement store can serve as soon as it has that record. The new
  // map, which lists the lost ranges, must therefore be stored first. Otherwise a crash between the
  // two steps would leave an empty shard in service, and no record of the loss.
  if (!map.fixed) await claim();
  await putControl(store, { key: mapKey(map.name), value: encodeMap(next) }, version, undefined);
  if (map.fixed) {
    await claim();
    for (const { kv } of sources) {
      for (const put of await missingLossCopies(kv, rebuilt.losses)) {
        await writeControl(kv, (more) => kv.batch([put], more));
      }
    }
    return;
  }
  const router = await Router.open({ ...settings, map: store, definitions: new Map() });
  try {
    await moverOf(router).settle();
  } finally {
    await router.close();
  }
}

async function readSources({ name, shards, installationId }: Settings) {
  const sources: Source[] = [];
  for (const [id, kv] of Object.entries(shards)) {
    sources.push({ id, kv, identity: await identityOf(kv) });
  }
  const identity = sources
    .map((each) => each.identity)
    .find((each) => each && each.storeId === (installationId ?? each.storeId));
  if (!identity) {
    const message = `none of the given stores is a shard of '${name}'; pass its shards, or call openSharded to create a new store`;
    throw new ShardError('SHARD_FOREIGN', message);
  }
  for (const { id, kv, identity: own } of sources) {
    if (!own && kv.guarantees.conditions) await checkUnused(id, kv);
    if (!own || (own.name === name && own.storeId === identity.storeId && own.shard === id))
      continue;
    const message = `the stores are not the shards of one store '${name}': '${id}' is shard '${own.shard}' of '${own.name}' with the id ${own.storeId}, and another has the id ${identity.storeId}; check the options name and shards`;
    throw new ShardError('SHARD_FOREIGN', message);
  }
  return { sources, identity };
}

/**
 * Reads what is left of the old map, if anything. Also returns the store and the version of the
 * record that the new map must overwrite.
 */
async function readOldMap(
  settings: Settings,
  { storeId }: Identity,
  acceptDataLoss: boolean | undefined,
): Promise<{ store: Kv; version: Version | undefined; old?: ShardMap }> {
  const mapStore = new MapStore(settings, new Map(Object.entries(settings.shards)));
  const own = await settings.map.get(mapKey(settings.name), { consistency: 'linearizable' });
  const stored = await mapStore
    .read(undefined)
    .catch((error) => {
      // The map is damaged, or has moved to a store that is gone.
      const codes = ['KV_CORRUPT', 'KV_UNAVAILABLE', 'KV_CLOSED', 'SHARD_UNKNOWN', 'SHARD_FOREIGN'];
      if (!hasCode(error, ...codes)) throw error;
      if (acceptDataLoss) return undefined;
      const message = `the stored map cannot be read (${error.message}); to replace it, repeat the call with acceptDataLoss: true`;
      throw new ShardError('SHARD_DATA_LOSS', message, { cause: error });
    })
    .finally(() => mapStore.close());
  if (stored && stored.map.storeId !== storeId) {
    const message = `the store given as map holds the map of another store named '${settings.name}'; pass an empty store`;
    throw new ShardError('SHARD_FOREIGN', message);
  }
  const isAtHand =
    stored && [settings.map, ...Object.values(settings.shards)].includes(stored.store);
  if (stored && !isAtHand) {
    const message = `the map of '${settings.name}' has moved, and still exists; pass its store as map`;
    throw new ShardError('SHARD_IN_USE', message);
  }
  if (stored) return { store: stored.store, version: stored.version, old: stored.map };
  return { store: settings.map, version: own?.version };
}

/** A new store's map, with the id and layout of the lost one. */
function blankMap(settings: Settings, identity: Identity, old: ShardMap | undefined): ShardMap {
  const { by, slots = settings.slots, partitioned } = old ?? identity;
  if (by !== undefined) {
    checkLayout(settings, { name: identity.name, by, slots: slots!, partitioned: partitioned! });
  } else if (settings.by === undefined) {
    const message = `rebuildMap: the shards of '${identity.name}' do not record their layout; pass by, slots and partitionKey as when the store was created`;
    throw new TypeError(message);
  }
  return {
    ...initialMap({ ...settings, by: by ?? settings.by, slots }),
    storeId: identity.storeId,
    creating: undefined,
  };
}

/** A fixed map follows from the options that created it. */
function rebuildFixed(blank: ShardMap, sources: readonly Source[], old: ShardMap | undefined) {
  const map = { ...(old ?? blank) };
  const losses: Loss[] = [];
  for (const { id, identity } of sources) {
    const entry = map.shards.find((each) => each.id === id);
    if (!entry || (identity && identity.number !== entry.number)) {
      const message = `a fixed map is rebuilt from the options that created it, but shard '${id}' had another position; pass shards and splitAt as then`;
      throw new ShardError('SHARD_MISMATCH', message);
    }
    for (const { start, end } of identity ? [] : rangesOfShard(map, id)) {
      losses.push({ start, end, shard: id, extent: 'all' });
    }
  }
  return { map, losses };
}

async function rebuildMovable(
  settings: Settings,
  blank: ShardMap,
  sources: readonly Source[],
  old: ShardMap | undefined,
): Promise<{ map: ShardMap; losses: Loss[] }> {
  const held: (Ownership & Claim)[] = [];
  let [epoch, nextId] = [0, old?.nextId ?? 0];
  for (const { id, kv, identity } of sources) {
    epoch = Math.max(epoch, (await readLock(kv, blank, undefined)).attempt);
    nextId = Math.max(nextId, identity?.number ?? 0);
    for (const [key, ownership] of await readOwnership(kv, undefined)) {
      epoch = Math.max(epoch, ownership.epoch);
      nextId = Math.max(nextId, Number(toText(Uint8Array.fromHex(key).subarray(2))));
      if (ownership.state === 'serving') held.push({ ...ownership, shard: id });
    }
  }
  // No shard has a later epoch than the stored map, so that map is kept. The caller only raises its
  // epoch above any that a router may have cached.
  if (old && old.epoch >= epoch) return { map: old, losses: [] };
  nextId += MARGIN;
  const { claims, losses } = await assignSpans(sources, held);
  const shards = [];
  for (const { id, kv, identity } of sources) {
    const number = identity?.number ?? nextId++;
    const entry = old?.shards.find((each) => each.id === id);
    const stores = [settings.map, ...sources.map((each) => each.kv)];
    const witnesses = await Promise.all(stores.map((s) => s.get(witnessKey(blank.storeId, id))));
    const watermark = Math.max(...witnesses.map((each) => counterOf(each, number)));
    const { seal } = await readEvidence(kv, undefined);
    shards.push({ id, number, state: 'active' as const, address: entry?.address, seal, watermark });
  }
  const ranges = claims.map(({ start, shard }) => ({ id: nextId++, start, shard }));
  const unsettled = sources.map(({ id }) => ({ shard: id, hasStrays: true }));
  const guarantees = old?.guarantees ?? blank.guarantees;
  return { map: { ...blank, epoch, nextId, shards, ranges, unsettled, guarantees }, losses };
}

/** Gives every key one owner. The claims ascend. */
async function assignSpans(sources: readonly Source[], held: readonly (Ownership & Claim)[]) {
  const claims: Claim[] = [];
  const overruled: Claim[] = [];
  for (const each of held.toSorted((a, b) => b.epoch - a.epoch)) {
    // Two shards never serve one key, unless one of them was restored.
    for (const other of claims.filter(({ shard }) => shard !== each.shard)) {
      const overlap = intersect(other, each);
      if (overlap) overruled.push({ ...overlap, shard: each.shard });
    }
    claims.push(...subtract(each, claims).map((span) => ({ ...span, shard: each.shard })));
  }
  const restored = new Set(overruled.map(({ shard }) => shard));
  const losses = [...claims, ...overruled]
    .filter(({ shard }) => restored.has(shard))
    .map((claim): Loss => ({ ...claim, extent: 'recent' }));
  for (const gap of subtract({ start: DATA_START }, claims)) {
    const claim = { ...gap, shard: await bestHolder(sources, gap) };
    claims.push(claim);
    losses.push({ ...claim, extent: 'all' });
  }
  return { claims: claims.sort((a, b) => compare(a.start, b.start)), losses };
}

/**
 * Chooses an owner for a span that no shard claims. It is the shard with the most records in the
 * span. If none has any, it is preferably an empty store that replaces a lost shard.
 */
async function bestHolder(sources: readonly Source[], { start, end }: Span): Promise<string> {
  let best = { id: (sources.find(({ identity }) => !identity) ?? sources[0]!).id, records: 0 };
  for (const { id, kv } of sources) {
    let records = 0;
    for await (const _ of scan(kv, { gte: start, lt: end })) records += 1;
    if (records > best.records) best = { id, records };
  }
  return best.id;
}
