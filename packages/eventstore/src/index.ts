export {
  type Aggregate,
  type AggregateOptions,
  aggregate,
  type EventOf,
  type Source,
  type VersionedState,
} from './aggregate.ts';
export type { AsOf } from './aggregate-loader.ts';
export type { Executed, ExecuteOptions } from './command-executor.ts';
export {
  EventStoreError,
  type EventStoreErrorCode,
  type EventStoreErrorOptions,
} from './errors.ts';
export type { EventStore, ModelOptions, ProjectionStatus } from './event-store.ts';
export type { Model } from './model.ts';
export { type EventStoreOptions, openEventStore } from './open-event-store.ts';
export { PostgresProjection, type PostgresProjectionOptions } from './postgres-projection.ts';
export {
  type EventContext,
  type Projection,
  type ProjectionOptions,
  projection,
  type Sources,
} from './projection.ts';
export type { RebuildOptions, RebuildProgress } from './projector.ts';
export type { EntryOptions, ReadModel } from './read-model.ts';
export type { DomainEvent } from './stored-event.ts';
export type { Upcaster } from './upcasting.ts';
