export type { IndexProblem, IndexReport } from './alter/index-audit.ts';
export type { StoreIndex } from './definition.ts';
export { RaftStoreError, type RaftStoreErrorCode } from './errors.ts';
export type * from './handle/api.ts';
export { type OpenRaftStoreOptions, openRaftStore } from './open-raft-store.ts';
