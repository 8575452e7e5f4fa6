/** The parts with which `@ds/cluster` converts a legacy store. They may change in any release. */

/** @private */
export { initialConfig, layoutOf } from './alter/configuration.ts';
/** @private */
export { ShardWork } from './alter/shard-work.ts';
/** @private */
export { parsePublicId } from './coordinator/transaction.ts';
/** @private */
export { NOTHING, utf8 } from './format/codec.ts';
/** @private */
export type { Config, Layout } from './format/config.ts';
/** @private */
export { encodeItem, type StoredItem } from './format/items.ts';
/** @private */
export { after, dataKey, type Key, restOf, SPACE, spanOf, userKeyOf } from './format/keys.ts';
/** @private */
export { shardOf, shardSpansOf } from './format/placement.ts';
/** @private */
export { LEGACY } from './legacy/client-view.ts';
/** @private */
export { Pacer } from './pacer.ts';
/** @private */
export type { RaftStore } from './raft-store.ts';
