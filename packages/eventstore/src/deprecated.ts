/** Deprecated aliases of renamed exports. */

import type { VersionedState } from './aggregate.ts';
import type { AsOf } from './aggregate-loader.ts';
import type { EventContext } from './projection.ts';

/** @deprecated Use {@link VersionedState}. */
export type Standing<State> = VersionedState<State>;

/** @deprecated Use {@link AsOf}. */
export type Past = AsOf;

/** @deprecated Use {@link EventContext}. */
export type Origin = EventContext;
