export { ShardError, type ShardErrorCode } from './errors.ts';
export type { Boundary, MoveMethods, MoveSpan } from './moves/methods.ts';
export type { AddShardOptions, MoveOptions, MoveProgress, PlanOptions } from './moves/mover.ts';
export { type MapView, openSharded, type ShardedKv, type ShardedStatus } from './open.ts';
export type { ShardedOptions } from './options.ts';
