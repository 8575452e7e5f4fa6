export type { Chain, ChainRole, ChainStatus, RecoverViewOptions } from './chain/chain.ts';
export { openChain } from './chain/open.ts';
export type { ChainOptions } from './chain/options.ts';
export { crdtMerge } from './conflicts/crdt-merge.ts';
export type { Conflicts, Merge } from './conflicts/resolution.ts';
export type { ClusterView } from './leaderless/membership.ts';
export { type Leaderless, type LeaderlessStatus, openLeaderless } from './leaderless/open.ts';
export type { LeaderlessOptions } from './leaderless/options.ts';
export type { LeaderlessLostWrite } from './leaderless/set-aside.ts';
export type { SetViewOptions } from './leaderless/view-changes.ts';
export { type CaptureOptions, captureChanges, decodeChange } from './log/capture-journal.ts';
export type {
  ChangeEvent,
  ChangeSource,
  ChangesOptions,
  ResetReason,
} from './log/change-data-capture.ts';
export type { LostWrite } from './log/problems.ts';
export { allToAll, ring, star } from './multi-leader/layouts.ts';
export {
  type MultiLeader,
  type MultiLeaderStatus,
  type NeighborStatus,
  openMultiLeader,
} from './multi-leader/open.ts';
export type { MultiLeaderOptions } from './multi-leader/options.ts';
export type { FoundingOptions } from './recovery/founding.ts';
export type {
  LeaderLock,
  OperationOptions,
  PromoteOptions,
  ReplicationMode,
  SingleLeader,
  SingleLeaderOptions,
  SingleLeaderStatus,
} from './single-leader/api.ts';
export { openSingleLeader } from './single-leader/open.ts';
