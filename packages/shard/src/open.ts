/** Assembles a sharded store from the router and the features that attach to it. */
import { signal as abortSignal, checkOptions } from '@ds/internal';
import { createKv, type Guarantees, type Input, type Kv } from '@ds/kv';
import { toBytes } from './keys.ts';
import { slotOf } from './layout.ts';
import { type Plan, rangeIndex, rangesOf } from './map.ts';
import { checkShardedOptions, type ShardedOptions } from './options.ts';
import { get } from './reads.ts';
import { Router } from './router.ts';
import { range } from './scan.ts';
import { shardedGuarantees } from './shards.ts';
import { watch } from './watch/watch.ts';
import { write } from './writes.ts';

export interface MapView {
  readonly epoch: number;
  readonly by: 'range' | 'hash';
  /** Whether the shards are too weak for moves. */
  readonly fixed: boolean;
  readonly shards: { id: string; state: 'active' | 'draining' }[];
  /**
   * Ascending; the first `start` is empty. By range, the bounds are keys. By hash, they are a slot
   * prefix and a key, and `slots` has the first and last slot that the range touches.
   */
  readonly ranges: {
    start: Uint8Array;
    end?: Uint8Array;
    shard: string;
    slots?: [number, number];
  }[];
  readonly plan?: Plan;
}

export interface ShardedStatus {
  /** Of the cached map. */
  readonly epoch: number;
  /** `requests` counts the reads and writes of this router. */
  readonly shards: { id: string; state: 'active' | 'draining'; ranges: number; requests: number }[];
  readonly plan?: Plan;
  /** The attempts that were repeated because a range had moved or was frozen. */
  readonly retries: number;
}

export interface ShardedKv extends Kv {
  /** The shard of a key in the cached map: a hint for grouping batches. */
  shardOf(key: Input): string;
  /** Reads the current map. */
  map(options?: { readonly signal?: AbortSignal | undefined }): Promise<MapView>;
  status(): ShardedStatus;
}

/**
 * Opens a router of a sharded store, and creates the store if `map` does not have it. Closing the
 * router closes neither `map` nor `shards`.
 */
export async function openSharded(options: ShardedOptions): Promise<ShardedKv> {
  const router = await Router.open(checkShardedOptions('openSharded', options));
  // Features set their hooks on the router here, and their methods are spread below.
  return Object.assign(routedKv(router), {
    shardOf(key: Input): string {
      const placed = router.layout.place(toBytes('shardOf: the key', key));
      return router.map.ranges[rangeIndex(router.map, placed)]!.shard;
    },
    async map(given?: Parameters<ShardedKv['map']>[0]): Promise<MapView> {
      await router.refresh(checkOptions('map', given, { signal: abortSignal }).signal);
      return mapView(router);
    },
    status: () => status(router),
  });
}

/** The `Kv` of a router. */
export function routedKv(router: Router, overrides?: Partial<Guarantees>): Kv {
  const offer = shardedGuarantees(router.limits, router.map.fixed);
  return createKv({
    guarantees: { ...offer, ...overrides },
    get: (key, call) => get(router, key, call),
    range: (page, call) => range(router, page, call),
    write: (writes, call) => write(router, writes, call),
    watch: (prefix, signal) => watch(router, prefix, signal),
    close: () => router.close(),
  });
}

function mapView({ map, layout }: Router): MapView {
  const { epoch, by, fixed, plan } = map;
  const bound = (placed: Uint8Array) => (by === 'hash' ? placed : layout.userKey(placed)).slice();
  const lastSlot = (end?: Uint8Array) =>
    end ? slotOf(end) - Number(end.length === 2) : map.slots - 1;
  return {
    epoch,
    by,
    fixed,
    shards: map.shards.map(({ id, state }) => ({ id, state })),
    ranges: rangesOf(map).map(({ start, end, shard }, i) => ({
      start: i === 0 ? new Uint8Array(0) : bound(start),
      ...(end && { end: bound(end) }),
      shard,
      ...(by === 'hash' && { slots: [slotOf(start), lastSlot(end)] as [number, number] }),
    })),
    ...(plan && { plan: structuredClone(plan) }),
  };
}

function status(router: Router): ShardedStatus {
  const { epoch, shards, ranges, plan } = router.map;
  return {
    epoch,
    shards: shards.map((entry) => ({
      id: entry.id,
      state: entry.state,
      ranges: ranges.filter(({ shard }) => shard === entry.id).length,
      requests: router.requests(entry),
    })),
    ...(plan && { plan: structuredClone(plan) }),
    retries: router.retries,
  };
}
