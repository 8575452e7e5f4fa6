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
