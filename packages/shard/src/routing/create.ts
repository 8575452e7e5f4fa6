/**
 * Reads the shard map, or creates the sharded store if there is no map.
 *
 * Creation checks that the shards are unused, writes the map with the mark `creating`, writes each
 * shard's identity and ownership keys, and clears the mark. Any router that finds the mark
 * completes an interrupted creation.
 */
import { expectGuarantees, type Kv, KvError, type Write } from '@ds/kv';
import { hasCode, ShardError } from '../errors.ts';
import { compare, toBytes } from '../format/keys.ts';
import { DATA_START, Layout } from '../format/layout.ts';
import { encodeMap, type MapRange, mapKey, rangesOf, type ShardMap } from '../format/map.ts';
import { encodeOwnership, ownershipKey } from '../format/ownership.ts';
import type { Settings } from '../options.ts';
import {
  checkAdoptable,
  checkBoundary,
  checkUnused,
  claimShard,
  commonGuarantees,
  isMovable,
} from '../shards.ts';
import { identityOf, type MapStore, type StoredMap } from './map-store.ts';

const DEFAULT_SLOTS = 64;

export async function openMap(options: Settings, store: MapStore): Promise<StoredMap> {
  expectGuarantees(options.map, { reads: ['linearizable'], conditions: true });
  let stored = await store.read(undefined);
  const { installationId = stored?.map.storeId } = options;
  if (installationId !== stored?.map.storeId) {
    const found = stored ? `that of installation ${stored.map.storeId}` : 'none';
    const message = `expected the map of '${options.name}' with installationId ${installationId}, but found ${found}; check the option map or, if the map is lost, call rebuildMap()`;
    throw new ShardError('SHARD_FOREIGN', message);
  }
  if (!stored) {
    const map = initialMap(options);
    try {
      for (const { id } of map.shards) {
        await checkUnclaimed(id, options.shards[id]!, map);
        const adopted = map.by === 'range' ? rangesOf(map).filter(({ shard }) => shard === id) : [];
        await checkUnused(id, options.shards[id]!, adopted);
        await checkAdoptable(id, options.shards[id]!, adopted, map.guarantees!);
      }
      stored = {
        map,
        store: options.map,
        version: await options.map.put(mapKey(map.name), encodeMap(map), { if: 'absent' }),
      };
    } catch (error) {
      // Another router may have created the store meanwhile.
      if (hasCode(error, 'SHARD_FOREIGN', 'KV_CONFLICT', 'KV_UNCERTAIN'))
        stored = await store.read(undefined);
      if (!stored) throw error;
    }
  }
  checkLayout(options, stored.map);
  return stored;
}

/** Gives an initial shard its identity and its ownership keys. */
export function claimInitialShard(kv: Kv, map: ShardMap, id: string): Promise<void> {
  const writes = rangesOf(map)
    .filter(({ shard }) => shard === id && !map.fixed)
    .map(
      (range): Write => ({
        type: 'put',
        key: ownershipKey(range.id),
        value: encodeOwnership({ ...range, state: 'serving', epoch: map.epoch }),
      }),
    );
  return claimShard(kv, map, map.shards.find((each) => each.id === id)!, writes);
}

async function checkUnclaimed(id: string, kv: Kv, { name }: ShardMap): Promise<void> {
  const identity = await identityOf(kv);
  if (!identity) return;
  const message = `the store given as map has no map of '${name}', but the store given as shard '${id}' is already shard '${identity.shard}' of '${identity.name}'; check the options name, map and shards or, if the map is lost, call rebuildMap()`;
  throw new ShardError('SHARD_FOREIGN', message);
}

export function initialMap(options: Settings): ShardMap {
  const { name, by = 'range', partitionKey, random } = options;
  const ids = Object.keys(options.shards);
  if (ids.length === 0) throw new RangeError('openSharded: a new store needs at least one shard');
  const limits = commonGuarantees(Object.values(options.shards).map((kv) => kv.guarantees));
  const fixed = !isMovable(limits);
  const slots = by === 'hash' ? (options.slots ?? DEFAULT_SLOTS) : 1;
  const layout = new Layout({ by, slots, partitionKey });
  const count = Math.min(ids.length, slots);
  const starts =
    by === 'hash'
      ? ids.slice(0, count).map((_, i) => layout.slotSpan(Math.floor((i * slots) / count), 0).start)
      : [
          DATA_START,
          ...(options.splitAt ?? []).map((key) =>
            checkBoundary(layout.boundary(layout.place(toBytes('splitAt', key))), limits),
          ),
        ];
  if (starts.some((start, i) => i > 0 && compare(starts[i - 1]!, start) >= 0)) {
    throw new RangeError('openSharded: splitAt must ascend, with each key in another partition');
  }
  if (fixed && starts.length < ids.length) {
    throw new RangeError(
      `openSharded: these shards are too weak for moves, so each of the ${ids.length} must start with a range, got ${starts.length}; pass splitAt or by: 'hash'`,
    );
  }
  if (!fixed && Math.ceil(starts.length / ids.length) >= limits.maxBatchWrites) {
    throw new RangeError(
      `openSharded: splitAt must give a shard fewer than ${limits.maxBatchWrites} ranges`,
    );
  }
  if (fixed && options.definitions.size > 0) {
    const message =
      'indexes need shards with linearizable reads, conditions and atomic batches; use stronger stores';
    throw new KvError('KV_UNSUPPORTED', message);
  }
  const randomPart = (): string =>
    Math.floor(random() * 2 ** 32)
      .toString(16)
      .padStart(8, '0');
  return {
    name,
    storeId: randomPart() + randomPart(),
    epoch: 1,
    by,
    slots,
    partitioned: partitionKey !== undefined,
    fixed,
    guarantees: limits,
    creating: true,
    nextId: ids.length + starts.length + 1,
    shards: ids.map((id, i) => ({ id, number: i + 1, state: 'active' })),
    ranges: starts.map(
      (start, i): MapRange => ({ id: ids.length + i + 1, start, shard: ids[i % ids.length]! }),
    ),
    indexes: [],
  };
}

export function checkLayout(
  options: Settings,
  map: Pick<ShardMap, 'name' | 'by' | 'slots' | 'partitioned'>,
): void {
  const { by = map.by, slots = map.slots, partitionKey } = options;
  if (by === map.by && slots === map.slots && map.partitioned === (partitionKey !== undefined))
    return;
  const layout = map.by === 'hash' ? `by hash with ${map.slots} slots` : 'by range';
  const message = `the store '${map.name}' was created ${layout}, ${map.partitioned ? 'with' : 'without'} a partitionKey; open it with the same options`;
  throw new ShardError('SHARD_MISMATCH', message);
}
