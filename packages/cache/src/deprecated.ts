/** Names that earlier releases exported. */
import { InvalidationBus, type InvalidationBusOptions } from './cluster/invalidation-bus.ts';

/** @deprecated Use {@link InvalidationBus}. */
export const BroadcastDeletions: typeof InvalidationBus = InvalidationBus;
/** @deprecated Use {@link InvalidationBus}. */
export type BroadcastDeletions<V> = InvalidationBus<V>;
/** @deprecated Use {@link InvalidationBusOptions}. */
export type BroadcastDeletionsOptions<V> = InvalidationBusOptions<V>;
