/** @private */
export type { ClientRequest, ClientResponse } from './clients/client-protocol.ts';
export type { Interceptor } from './clients/serve-clients.ts';
/** @private */
export { encodeResult } from './coordination/results.ts';
export {
  checkNewMembers,
  type RestoreReplicaOptions,
  restoreReplica,
} from './node/restored-directory.ts';
export {
  isNotAppended,
  LeaderRouter,
  type LeaderRouterOptions,
  type RoutedCall,
} from './server/leader-router.ts';
export { MemberChanger, type MemberChangerOptions } from './server/member-changer.ts';
export {
  forceNewReplica,
  type OpenReplicaOptions,
  openReplica,
  type Replica,
  type ReplicaOptions,
  type StoreLocation,
} from './server/replica.ts';
/** @private */
export { groupNamedIn } from './state-machine/backup-origin.ts';
