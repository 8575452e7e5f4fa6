/**
 * What a host needs to run Raft stores whose placement it manages itself, as `@ds/cluster` does. It
 * may change in any release.
 */

// Define a store.
/** @private */
export { initialConfig } from './alter/configuration.ts';
// Alter it.
/** @private */
export { Driver } from './alter/driver.ts';
/** @private */
export { auditIndexes } from './alter/index-audit.ts';
/** @private */
export { configureShards } from './alter/shard-work.ts';
// Back it up, and restore it.
/** @private */
export { type CutSource, takeCut } from './coordinator/cut.ts';
/** @private */
export { dropAfterRelay, flushAllOutboxes } from './coordinator/flush-outboxes.ts';
/** @private */
export { checkIndex, STORE_NAME } from './definition.ts';
/** @private */
export { type Config, checkConfig } from './format/config.ts';
// Run it: a replica per shard, a coordinator per process, and a handle per caller.
/** @private */
export { openHandle, type StoreAccess } from './handle/open-handle.ts';
/** @private */
export { HostedRaftStore } from './hosted-raft-store.ts';
/** @private */
export { UnindexableError } from './indexes/entries.ts';
/** @private */
export { openShard } from './open-shard.ts';
/** @private */
export { RaftStore } from './raft-store.ts';
/** @private */
export type { StoreRights } from './replica/client-guard.ts';
/** @private */
export type { ShardServer } from './replica/server.ts';
/** @private */
export { type UniqueEntry, uniqueEntriesOf } from './unique-entries.ts';

// Retry its background work.
/** @private */
export { codeOf, isTransient, messageOf, within } from './waiting.ts';
