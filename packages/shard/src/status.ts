/** The status of a router: what it last learned about each shard, and the problems that follow. */
import { eitherSignal } from '@ds/internal';
import type { KvHealth, KvProblem } from '@ds/kv';
import { engineProblems } from '@ds/kv/internal';
import { headroomOf } from './backpressure.ts';
import { hasCode, REBUILD_REMEDY, Refusal } from './errors.ts';
import type { ShardEntry } from './format/map.ts';
import { type PlanView, planView } from './format/views.ts';
import { PARTIAL_TRANSACTIONS, showLosses } from './loss-detection/lost-writes.ts';
import { diagnose } from './moves/replace.ts';
import type { ShardState } from './routing/monitor.ts';
import type { Router } from './routing/router.ts';

/**
 * - `'unknown'`: this router has not used the shard yet.
 * - `'stale'`: its store is an old copy. `'foreign'`: it is empty, or another store.
 * - `'full'`: it serves reads and deletes, and has less than 2% of its space left.
 */
export type ShardHealth = 'serving' | 'unknown' | 'unreachable' | 'stale' | 'foreign' | 'full';

/** The result of {@link ShardedKv.status}. */
export interface ShardedStatus {
  /** The random id of this sharded store. */
  readonly installationId: string;
  /** The epoch of the cached map. */
  readonly epoch: number;
  /**
   * For each shard: how many `ranges` it has, how many `requests` this router has sent it, and its
   * health and space. Health and space are as of this router's last use of the shard, or the last
   * call of `health()`.
   */
  readonly shards: {
    id: string;
    state: 'active' | 'draining';
    ranges: number;
    /** The reads and writes of this router. */
    requests: number;
    health: ShardHealth;
    /** As in `KvHealth`, if the shard reports it. */
    usedBytes?: number | undefined;
    freeBytes?: number | undefined;
  }[];
  /** The change in progress, if any. */
  readonly plan?: PlanView;
  /** The attempts that were repeated because a range had moved or was frozen. */
  readonly retries: number;
  /** The writes that were delayed because their shard was low on space. */
  readonly throttled: number;
  /** The conditions that need an operator, each with its remedy. */
  readonly problems: readonly KvProblem[];
}

export function status(router: Router): ShardedStatus {
  const { storeId, epoch, shards, ranges } = router.map;
  return {
    installationId: storeId,
    epoch,
    shards: shards.map((entry) => {
      const state = router.monitor.stateOf(entry);
      return {
        id: entry.id,
        state: entry.state,
        ranges: ranges.filter(({ shard }) => shard === entry.id).length,
        requests: router.requests(entry),
        health: healthOf(state),
        usedBytes: state.health.usedBytes,
        freeBytes: state.health.freeBytes,
      };
    }),
    ...planView(router),
    retries: router.retries,
    throttled: router.backpressure.throttled,
    problems: [...mapProblems(router), ...shards.flatMap((each) => shardProblems(router, each))],
  };
}

/** Checks and measures every shard. Sums the shards that answer. */
export async function health(router: Router, given: AbortSignal | undefined): Promise<KvHealth> {
  const signal = eitherSignal(given, router.signal);
  // Each of these failures shows in `status()`.
  const tolerate = (error: unknown): undefined => {
    if (!hasCode(error, 'KV_UNAVAILABLE', 'SHARD_UNKNOWN', 'SHARD_FOREIGN', 'SHARD_FUTURE_EPOCH'))
      throw error;
  };
  await router.refresh(signal).catch(tolerate);
  const measure = async ({ id }: ShardEntry): Promise<KvHealth> => {
    if (!router.map.fixed && (await diagnose(router, id, signal)) !== 'sound') return {};
    return router.monitor.measure(await router.shard(id));
  };
  const all = await Promise.all(router.map.shards.map((entry) => measure(entry).catch(tolerate)));
  signal.throwIfAborted();
  const sum = (field: 'usedBytes' | 'freeBytes') => {
    const known = all.flatMap((each) => each?.[field] ?? []);
    return known.length > 0 && { [field]: known.reduce((a, b) => a + b) };
  };
  const lossyFailover = router.map.shards.some((entry) => isLossy(router, entry));
  return { ...sum('usedBytes'), ...sum('freeBytes'), lossyFailover };
}

export function isLossy(router: Router, entry: ShardEntry): boolean {
  const declared = router.handles.get(entry.id)?.guarantees.lossyFailover;
  return declared || router.monitor.stateOf(entry).health.lossyFailover === true;
}

function healthOf({ fault, isReachable, health: space }: ShardState): ShardHealth {
  if (fault) return fault instanceof Refusal ? 'stale' : 'foreign';
  if (!isReachable) return isReachable === undefined ? 'unknown' : 'unreachable';
  return headroomOf(space) <= 0 ? 'full' : 'serving';
}

function mapProblems({ monitor, map, mapKv, layout }: Router): KvProblem[] {
  const problems: KvProblem[] = [];
  if (monitor.mapFault) {
    problems.push({
      kind: 'stale-data',
      message: monitor.mapFault.message,
      remedy: REBUILD_REMEDY,
    });
  }
  if (mapKv.guarantees.lossyFailover && !map.fixed) {
    const message = 'a failover of the store of the map can lose changes of the map';
    problems.push({ kind: 'lossy-failover', message, remedy: 'call moveMap() with a safer store' });
  }
  if (map.losses?.length) {
    const rebuild = map.indexes.length > 0 ? ', verify the indexes' : '';
    problems.push({
      kind: 'lost-writes',
      message: `a recovery may have lost ${showLosses(layout, map.losses)} (${PARTIAL_TRANSACTIONS})`,
      remedy: `read lostWrites()${rebuild}, then call clearLostWrites()`,
    });
  }
  return problems;
}

function shardProblems(router: Router, entry: ShardEntry): KvProblem[] {
  const state = router.monitor.stateOf(entry);
  const { id: node } = entry;
  const problems: KvProblem[] = engineProblems(state.engineFailure).map((each) => ({
    ...each,
    node,
  }));
  if (state.fault instanceof Refusal) problems.push(state.fault.problem);
  else if (state.fault) {
    const remedy = `pass the right store or, if it is lost, call replaceShard('${node}') with an empty one`;
    problems.push({ kind: 'foreign-peer', node, message: state.fault.message, remedy });
  }
  if (healthOf(state) === 'full') {
    const message = `shard '${node}' has ${state.health.freeBytes} bytes free`;
    const remedy = 'call balance(), addShard() or drainShard(), or delete data';
    problems.push({ kind: 'disk-full', node, message, remedy });
  }
  if (isLossy(router, entry)) {
    const message = `a failover of shard '${node}' can lose acknowledged writes`;
    const remedy = 'make its replication synchronous, and open the store again';
    problems.push({ kind: 'lossy-failover', node, message, remedy });
  }
  return problems;
}
