export type {
  BatchOperation,
  BatchOptions,
  Change,
  Cluster,
  ClusterClient,
  ClusterJournal,
  ClusterStatus,
  Entry,
  FenceOptions,
  LeadOptions,
  LockHandle,
  LockHolder,
  Members,
  PutOptions,
  TryLockResult,
  WaitOptions,
  WriteOptions,
} from './cluster.ts';
export { type ConnectClusterOptions, connectCluster } from './connect-cluster.ts';
export {
  type ContinueAloneOptions,
  type ContinuedAlone,
  continueAlone,
  type Held,
} from './deprecated.ts';
export { ClusterError, type ClusterErrorCode, type ClusterErrorOptions } from './errors.ts';
export {
  type ForceNewClusterOptions,
  type ForceNewClusterResult,
  forceNewCluster,
} from './force-new-cluster.ts';
export type { ClusterTls } from './open-cluster.ts';
export {
  type OpenClusterOptions,
  type OpenClusterWithTransportOptions,
  openCluster,
} from './open-cluster.ts';
export {
  type RestoreClusterOptions,
  type RestoreClusterResult,
  restoreCluster,
} from './restore-cluster.ts';
