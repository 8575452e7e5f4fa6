/** The public methods that cancel a change, replace a lost shard, list losses and move the map. */
import { anyOf, argument, checkOptions, eitherSignal, flag, signal, text } from '@ds/internal';
import { expectGuarantees, type Kv } from '@ds/kv';
import { hasCode, ShardError } from '../errors.ts';
import { clearLostWrites, type LostWrite, lostWrites } from '../loss-detection/lost-writes.ts';
import { openNewHandle } from '../moves/enroll.ts';
import { MOVE_OPTIONS } from '../moves/methods.ts';
import { type AddShardOptions, checkActive, moverOf, type PlanOptions } from '../moves/mover.ts';
import { replaceShard } from '../moves/replace.ts';
import { anyKv, shardId } from '../options.ts';
import { identityOf, MAP_ID, type MapLocation } from '../routing/map-store.ts';
import type { Router } from '../routing/router.ts';
import { hasLossyFailover, lossyTarget } from '../shards.ts';

/** Options of {@link RecoveryMethods.moveMap}. */
export interface MoveMapOptions extends PlanOptions {
  /** For a target that is not a shard: other routers call `connect('$map', address)`. */
  readonly address?: string | undefined;
  /** Permits a target whose failover can lose writes. @default false */
  readonly acceptDataLoss?: boolean | undefined;
}

/**
 * The methods of a sharded store that [recover](../../docs/recovery.md) from lost shards and stuck
 * changes.
 */
export interface RecoveryMethods {
  /**
   * Cancels the change in progress, whichever router began it, and needs only the map. That
   * router's call rejects with `SHARD_CANCELLED`. Moved pieces stay moved, and a draining shard
   * becomes active again.
   */
  cancelChange(options?: PlanOptions): Promise<void>;
  /**
   * Gives a lost shard's ranges to an empty store, or to a restored copy of the shard. It needs
   * only the map and that store. Open routers follow through `connect(id, address)`.
   *
   * @throws {ShardError} `SHARD_DATA_LOSS`, naming the keys, unless `acceptDataLoss` is set
   * @throws {ShardError} `SHARD_IN_USE` while the shard is sound
   */
  replaceShard(id: string, options?: AddShardOptions): Promise<void>;
  /**
   * Moves the map to a shard, given by id, or to any other `Kv` with linearizable reads and
   * conditions.
   *
   * If the map moves to a shard, open routers find it by themselves, even after the old store is
   * erased. If it moves to another store, they call `connect('$map', address)`. They read that
   * address from the old store, so keep that store until they have.
   */
  moveMap(to: string | Kv, options?: MoveMapOptions): Promise<void>;
  /**
   * Yields the ranges that may have lost writes in a recovery, and then the records that restored
   * shards held outside their ranges. Every shard must be reachable.
   */
  lostWrites(options?: PlanOptions): AsyncIterable<LostWrite>;
  /** Deletes what `lostWrites` lists. */
  clearLostWrites(options?: PlanOptions): Promise<void>;
}

const mapTarget = /* @__PURE__ */ anyOf<string | Kv>('a shard id or a Kv', shardId, anyKv);

export function recoveryMethods(router: Router): RecoveryMethods {
  const signalOf = (who: string, options: PlanOptions | undefined): AbortSignal =>
    eitherSignal(checkOptions(who, options, { signal }).signal, router.signal);
  return {
    cancelChange: async (options) =>
      moverOf(router).cancel(checkOptions('cancelChange', options, { signal })),
    async replaceShard(id, given) {
      argument('replaceShard: the id', id, shardId);
      const fields = { ...MOVE_OPTIONS, kv: anyKv, address: text };
      const options = checkOptions('replaceShard', given, fields);
      const kv = options.kv ?? (await openNewHandle('replaceShard', router, id, options.address));
      await replaceShard(router, id, kv, options);
    },
    moveMap: async (to, options) =>
      moveMap(
        router,
        argument('moveMap: the target', to, mapTarget),
        checkOptions('moveMap', options, { signal, address: text, acceptDataLoss: flag }),
      ),
    lostWrites: (options) => lostWrites(router, signalOf('lostWrites', options)),
    clearLostWrites: async (options) =>
      clearLostWrites(router, signalOf('clearLostWrites', options)),
  };
}

async function moveMap(
  router: Router,
  target: string | Kv,
  options: MoveMapOptions,
): Promise<void> {
  const signal = eitherSignal(options.signal, router.signal);
  const { mapStore, monitor } = router;
  await router.refresh(signal);
  const kv = typeof target === 'string' ? (await router.shard(target)).kv : target;
  expectGuarantees(kv, { reads: ['linearizable'], conditions: true });
  if (!options.acceptDataLoss && (await hasLossyFailover(kv, signal))) {
    throw lossyTarget('the new store of the map');
  }
  const identity = await identityOf(kv, signal);
  const id = identity?.storeId === router.map.storeId ? identity.shard : MAP_ID;
  if (id !== MAP_ID && !router.map.fixed) await monitor.audit(await router.shard(id), signal);
  const shardsOf = await monitor.saveWatermarks(signal);
  for (;;) {
    const found = await mapStore.find(kv, signal);
    const map = await router.refresh(signal);
    const { stored } = router;
    router.checkMap();
    if (found && (found.map ?? found.forward).storeId !== map.storeId) {
      const message = `the target holds the map of another store named '${map.name}'; choose another store`;
      throw new ShardError('SHARD_FOREIGN', message);
    }
    // Possibly through another handle.
    const isThere = found?.map?.epoch === map.epoch && found.version === stored.version;
    if (stored.store === kv || isThere) return;
    if (id !== MAP_ID) checkActive(map, id);
    const address = options.address ?? map.shards.find((each) => each.id === id)?.address;
    const to: MapLocation = { id, address };
    const next = { ...stored.map, shards: shardsOf(stored.map), epoch: stored.map.epoch + 1 };
    try {
      await mapStore.forward(stored, next, { kv, to }, signal);
      await router.refresh(signal);
      return;
    } catch (error) {
      if (!hasCode(error, 'KV_CONFLICT')) throw error;
    }
  }
}
