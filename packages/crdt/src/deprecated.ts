/** Deprecated names of `@ds/crdt`. */
import { type Pruning, pruning } from './text/prune.ts';
import type { EventId, VersionVector } from './text/update.ts';

/** @deprecated Use {@link pruning}. */
export const forgetting: typeof pruning = pruning;

/** @deprecated Use {@link Pruning}. */
export type Forgetting = Pruning;

/** @deprecated Use {@link VersionVector}. */
export type KnownEvents = VersionVector;

/** @deprecated Use {@link EventId}. */
export type EventName = EventId;
