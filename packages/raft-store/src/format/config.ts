/**
 * The configuration that every shard of a store holds in its own log: which keys it owns, and which
 * indexes it maintains. A coordinator (the process that makes a call) routes by its cached copy. If
 * that copy is outdated, the shard rejects the request and the coordinator fetches the new one. So
 * no read or write has to ask the cluster's control plane.
 */
import {
  among,
  checked,
  flag,
  list,
  natural,
  positive,
  record,
  type Shape,
  text,
  within,
} from '@ds/internal/calls';

export const MAX_SHARDS = 64;

/** Assigns each key to a shard; see placement.ts. */
export interface Layout {
  /** Rises with every change of the assignment. */
  readonly epoch: number;
  readonly shards: number;
  /** The first data key of each shard after shard 0. Absent if keys are hashed. */
  readonly splitAt?: readonly string[] | undefined;
  readonly partitionDelimiter?: string | undefined;
  /** By shard: an offset of its change log at or before the start of this layout. */
  readonly logOffsets: readonly number[];
}

export interface IndexConfig {
  /** Part of the keys of its entries. Never reused. */
  readonly id: number;
  readonly name: string;
  readonly fields: readonly string[];
  readonly prefix: string;
  readonly unique: boolean;
  readonly scope: 'local' | 'global';
  /** Writes maintain an index from the start, but queries need it to be ready. */
  readonly isReady: boolean;
  /**
   * Whether fields below one array come from the same element. An index that was created while
   * the store had no `release` lacks this, and has an entry for every combination of elements.
   */
  readonly pairsElements?: boolean | undefined;
  /**
   * Whether an array element that lacks the later fields has an entry with nulls there. An index of
   * several fields gets this once every member can derive such entries.
   */
  readonly hasNullElements?: boolean | undefined;
  /** Whether records from before `hasNullElements` may still lack those entries. */
  readonly needsBackfill?: boolean | undefined;
}

/** How index entries are derived from arrays. */
export type DerivationRules = Pick<IndexConfig, 'pairsElements' | 'hasNullElements'>;

export interface Config {
  /**
   * Rises with every change. Each batch of keys that a move copies to a shard names this epoch, so
   * the shard can reject a batch from an earlier move.
   */
  readonly epoch: number;
  readonly layout: Layout;
  /**
   * The previous layout, during a *cutover*: the step of resharding in which the shards switch to
   * the new layout. Meanwhile a shard serves only the keys that it owns in both layouts.
   */
  readonly previous?: Layout | undefined;
  /** By shard: the epoch of the layout during which it was last created. 0 for an initial shard. */
  readonly creationEpochs?: readonly number[] | undefined;
  /**
   * Whether keys are being moved between shards. A shard may then hold keys that it does not own.
   * It also logs every change and does not trim that log, because the move replays it.
   */
  readonly isMoving: boolean;
  /** Whether a conversion is filling the store, which then serves no calls. */
  readonly isFilling?: boolean | undefined;
  /**
   * Every new version is above this. A key that has moved to another shard therefore never gets a
   * version that it had before.
   */
  readonly minVersion: number;
  readonly indexes: readonly IndexConfig[];
  /** The highest id that an index has had. */
  readonly lastIndexId: number;
  /**
   * Rises when a global index is added, changed or dropped. Coordinators compute the entries of global
   * indexes, so a shard uses this to detect a commit that was computed for other indexes.
   * Without `release`, it also rises when any index is retired; see indexes/retired.ts.
   */
  readonly indexEpoch: number;
  /**
   * The minor version that every replica runs, such as 6. The oldest stores lack it until every member
   * has reported its release. Whatever an older replica would apply differently must depend on this
   * field, which reaches all replicas at the same position of the log.
   */
  readonly release?: number | undefined;
  /** The change feed. `epoch` is that of the configuration that turned it on. */
  readonly feed?: { readonly epoch: number; readonly retentionMs: number } | undefined;
}

/**
 * No real configuration has this epoch. In the logs that 0.15.0 writes, a configuration and an import
 * with it precede each configuration that `hasNullElements`. Every replica must refuse both.
 */
export const GUARD_EPOCH: number = 2 ** 46;

/** Whether an index has entries for array elements without a value. */
export function hasNullElements(config: Config | undefined): boolean {
  return config?.indexes.some((index) => index.hasNullElements) === true;
}

const absentOr =
  (shape: Shape): Shape =>
  (value) =>
    value === undefined || shape(value);

const hasLayoutFields = record({
  epoch: positive,
  shards: within(1, MAX_SHARDS),
  splitAt: absentOr(list(text)),
  partitionDelimiter: absentOr(text),
  logOffsets: list(natural),
});

const isLayout: Shape = (value) => {
  if (!hasLayoutFields(value)) return false;
  const { shards, splitAt } = value as Layout;
  return splitAt === undefined || splitAt.length === shards - 1;
};

const isIndex = record({
  id: within(1, 0xffff),
  name: text,
  fields: list(text),
  prefix: text,
  unique: flag,
  scope: among('local', 'global'),
  isReady: flag,
  pairsElements: absentOr(flag),
  hasNullElements: absentOr(flag),
  needsBackfill: absentOr(flag),
});

const isConfig = record({
  epoch: positive,
  layout: isLayout,
  previous: absentOr(isLayout),
  creationEpochs: absentOr(list(natural)),
  isMoving: flag,
  isFilling: absentOr(flag),
  minVersion: natural,
  indexes: list(isIndex),
  lastIndexId: natural,
  indexEpoch: positive,
  release: absentOr(positive),
  feed: absentOr(record({ epoch: positive, retentionMs: positive })),
});

/** @throws {TypeError} unless `plain` is a configuration */
export function checkConfig(plain: unknown): Config {
  return checked('configuration of a store', plain, isConfig);
}

/** @throws {TypeError} unless `plain` is a layout */
export function checkLayout(plain: unknown): Layout {
  return checked('layout of a store', plain, isLayout);
}
