export type {
  BalanceOptions,
  BalanceResult,
  Balancer,
  BalancerMethods,
  BalancerOptions,
  HotKey,
} from './balancer/methods.ts';
export type { Goal, Policy, Step } from './balancer/policy.ts';
export type { Cut, CutMethods, CutOptions, ShardSnapshot } from './consistent-cut.ts';
export { ShardError, type ShardErrorCode } from './errors.ts';
export type { MapView } from './format/views.ts';
export type { IndexDefinition } from './index-entries/definition.ts';
export type { IndexKey, IndexPart } from './index-entries/encoding.ts';
export type { IndexEntry, IndexPage, IndexQuery } from './index-entries/query.ts';
export type { IndexLag } from './indexes/global/global.ts';
export type {
  IndexBuildOptions,
  IndexCallOptions,
  IndexReadOptions,
  IndexReport,
} from './indexes/lifecycle.ts';
export type { Index } from './indexes/methods.ts';
export type { LostWrite } from './loss-detection/lost-writes.ts';
export type { Boundary, MoveMethods, MoveSpan } from './moves/methods.ts';
export type { AddShardOptions, MoveOptions, MoveProgress, PlanOptions } from './moves/mover.ts';
export { openSharded, type ShardedKv } from './open.ts';
export { type IndexedKv, type IndexedOptions, openIndexed } from './open-indexed.ts';
export type { ShardedOptions } from './options.ts';
export type { MoveMapOptions, RecoveryMethods } from './recovery/methods.ts';
export { type RebuildOptions, rebuildMap } from './recovery/rebuild.ts';
export {
  type CounterCallOptions,
  SpreadCounter,
  type SpreadCounterOptions,
} from './spread-counter.ts';
export type { ShardedStatus, ShardHealth } from './status.ts';
