/** Names that earlier releases exported. */
import { InvalidationBus, type InvalidationBusOptions } from './cluster/invalidation-bus.ts';

export {
  /** @deprecated Use {@link InvalidationBus}. */
  InvalidationBus as BroadcastDeletions,
};
/** @deprecated Use {@link InvalidationBusOptions}. */
export type BroadcastDeletionsOptions<V> = InvalidationBusOptions<V>;
