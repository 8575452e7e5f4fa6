/** The shard map: one value in a linearizable `Kv`, changed only by compare-and-set. */
import type { Guarantees } from '@ds/kv';
import { decodeDocument, encodeDocument, isCount } from './document.ts';
import { compare, type Span, toBytes } from './keys.ts';
import { DATA_START, MAX_SLOTS, systemKey } from './layout.ts';

export interface ShardEntry {
  readonly id: string;
  /** From `nextId`. Prefixes the shard's versions, so it is never reused. */
  readonly number: number;
  readonly state: 'active' | 'draining';
  /** Passed to `connect` by routers that have no handle of this shard. */
  readonly address?: string | undefined;
  /**
   * A copy of the shard's seal, a counter that a mover raises in the shard with each piece that it
   * moves there. If the shard's own seal is lower, the shard was restored from a backup.
   */
  readonly seal?: number | undefined;
  /** A lower bound of the shard's watermark, saved when its witness changed. */
  readonly watermark?: number | undefined;
}

/** The placement keys from `start` up to the start of the next range. */
export interface MapRange {
  /** From `nextId`. Names the range's ownership key in its shard. */
  readonly id: number;
  readonly start: Uint8Array;
  readonly shard: string;
}

export interface IndexEntry {
  readonly name: string;
  /** From `nextId`, so that an index that is dropped and built again has other keys. */
  readonly id: number;
  /** The first epoch of the map that lists the index. */
  readonly listedAt: number;
  readonly scope: 'local' | 'global';
  /** Writers need the index's definition unless it is `'dropping'`. */
  readonly state: 'building' | 'ready' | 'dropping';
  /** The placement key from which an interrupted build or drop resumes. */
  readonly checkpoint?: Uint8Array | undefined;
}

export interface Move extends Span {
  readonly to: string;
  /** The operator accepts a target whose failover can lose writes. */
  readonly acceptDataLoss?: boolean | undefined;
}

/** The change in progress. There is at most one. */
export interface Plan {
  /** The epoch at which the current mover took the plan. Its fencing token. */
  readonly attempt: number;
  /** The spans that remain to be moved, in order. */
  readonly moves: readonly Move[];
}

/** A shard whose ownership keys may differ from the map. Outlives a cancelled plan. */
export interface Unsettled {
  readonly shard: string;
  /** A span that the shard does not own, and of which it may hold records. */
  readonly garbage?: Span | undefined;
  /** The shard may hold records anywhere outside its ranges. They are set aside, not deleted. */
  readonly hasStrays?: boolean | undefined;
}

/** Keys whose acknowledged writes may be missing. */
export interface Loss extends Span {
  readonly shard: string;
  /** `'recent'`: the writes since a backup. `'all'`: no complete copy of the span was left. */
  readonly extent: 'recent' | 'all';
}

export interface ShardMap {
  readonly name: string;
  /** Random. Tells apart two stores of the same name. */
  readonly storeId: string;
  /** Grows by one with every write of the map. */
  readonly epoch: number;
  readonly by: 'range' | 'hash';
  /** 1 by range. */
  readonly slots: number;
  /** Whether the store was created with a `partitionKey` function. */
  readonly partitioned: boolean;
  /** The shards are too weak for moves: no ownership keys, envelopes or version prefixes. */
  readonly fixed: boolean;
  /** Common to the initial shards. No router offers more, whichever handles it has. */
  readonly guarantees?: Guarantees | undefined;
  /** Present until the initial shards have their identities and ownership keys. */
  readonly creating?: true | undefined;
  /** The next unused number for a shard, range or index. */
  readonly nextId: number;
  readonly shards: readonly ShardEntry[];
  /** Ascending. The first starts at `DATA_START`. */
  readonly ranges: readonly MapRange[];
  readonly indexes: readonly IndexEntry[];
  readonly plan?: Plan | undefined;
  readonly unsettled?: readonly Unsettled[] | undefined;
  /** The ids of the shards removed last, so that a repeated `drainShard` succeeds. */
  readonly drained?: readonly string[] | undefined;
  /** Listed until the operator clears them. */
  readonly losses?: readonly Loss[] | undefined;
  /** The attempt that last cancelled a plan. Changes that began earlier give up. */
  readonly cancelledBy?: number | undefined;
}

export function mapKey(name: string): Uint8Array {
  return systemKey('map', toBytes('the name', name));
}

export function encodeMap(map: ShardMap): Uint8Array {
  return encodeDocument('map', map);
}

/** @throws {KvError} `KV_CORRUPT` */
export function decodeMap(stored: Uint8Array): ShardMap {
  return decodeDocument('map', stored, isValidMap);
}

function isSpan({ start, end = start }: Span): boolean {
  return start instanceof Uint8Array && end instanceof Uint8Array;
}

export function isLoss(loss: Loss): boolean {
  return typeof loss.shard === 'string' && isSpan(loss);
}

export function isValidMap(map: ShardMap): boolean {
  const { shards, ranges, plan, unsettled = [], losses = [] } = map;
  const ids = new Set(shards.map(({ id }) => id));
  return (
    [map.name, map.storeId, ...ids].every((text) => typeof text === 'string') &&
    [map.epoch, map.nextId, map.slots].every(isCount) &&
    (map.by === 'range' || map.by === 'hash') &&
    map.slots >= 1 &&
    map.slots <= MAX_SLOTS &&
    ids.size === shards.length &&
    shards.every(({ number, seal = 0, watermark = 0 }) =>
      [number, seal, watermark].every(isCount),
    ) &&
    losses.every(isLoss) &&
    map.indexes.every(({ name }) => typeof name === 'string') &&
    unsettled.every(({ shard, garbage }) => ids.has(shard) && (!garbage || isSpan(garbage))) &&
    (!plan || (isCount(plan.attempt) && plan.moves.every((m) => ids.has(m.to) && isSpan(m)))) &&
    compare(ranges[0]!.start, DATA_START) === 0 &&
    ranges.every(
      ({ id, start, shard }, i) =>
        isCount(id) &&
        ids.has(shard) &&
        start instanceof Uint8Array &&
        (i === 0 || compare(ranges[i - 1]!.start, start) < 0),
    )
  );
}

/** The position in `ranges` of the range that holds a placement key. Cost: O(log ranges). */
export function rangeIndex({ ranges }: Pick<ShardMap, 'ranges'>, placed: Uint8Array): number {
  let low = 0;
  for (let high = ranges.length - 1; low < high;) {
    const middle = (low + high + 1) >> 1;
    if (compare(ranges[middle]!.start, placed) <= 0) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** The range at a position, with its end. */
export function rangeAt({ ranges }: Pick<ShardMap, 'ranges'>, index: number): MapRange & Span {
  return { ...ranges[index]!, end: ranges[index + 1]?.start };
}

/** All ranges, with their ends. */
export function rangesOf(map: Pick<ShardMap, 'ranges'>): (MapRange & Span)[] {
  return map.ranges.map((_, index) => rangeAt(map, index));
}

/** The ranges of one shard, with their ends. */
export function rangesOfShard(map: Pick<ShardMap, 'ranges'>, id: string): (MapRange & Span)[] {
  return rangesOf(map).filter(({ shard }) => shard === id);
}
