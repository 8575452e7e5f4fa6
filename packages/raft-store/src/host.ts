/** The parts with which `@ds/cluster` hosts Raft stores. They may change in any release. */
/** @private */
export { initialConfig, layoutOf } from './alter/configuration.ts';
/** @private */
export { Driver } from './alter/driver.ts';
/** @private */
export { ShardWork } from './alter/shard-work.ts';
/** @private */
export type { FeedEvent, FeedRequest } from './coordinator/change-feed.ts';
/** @private */
export { type CutSource, takeCut } from './coordinator/cut.ts';
/** @private */
export { parsePublicId } from './coordinator/transaction.ts';
/** @private */
export { NOTHING, utf8 } from './format/codec.ts';
/** @private */
export { type Config, checkConfig, type IndexConfig, type Layout } from './format/config.ts';
/** @private */
export { encodeItem, type StoredItem } from './format/items.ts';
/** @private */
export {
  after,
  bytesOf,
  dataKey,
  type Key,
  restOf,
  SPACE,
  spanOf,
  userKeyOf,
} from './format/keys.ts';
/** @private */
export { shardOf, shardSpansOf } from './format/placement.ts';
/** @private */
export { HostedRaftStore } from './hosted-raft-store.ts';
/** @private */
export { entriesOf, type IndexEntry, UnindexableError } from './indexes/entries.ts';
/** @private */
export { LEGACY } from './legacy/client-view.ts';
/** @private */
export { Pacer } from './pacer.ts';
/** @private */
export { RaftStore } from './raft-store.ts';
/** @private */
export { openLocalKv } from './replica/local-kv.ts';
/** @private */
export { ShardMachine } from './replica/machine.ts';
/** @private */
export { ShardServer } from './replica/server.ts';
/** @private */
export { codeOf, isTransient, messageOf, within } from './waiting.ts';
