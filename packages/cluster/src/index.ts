export type { ClusterTls } from './certificates.ts';
export type {
  Change,
  Cluster,
  ClusterClient,
  ClusterJournal,
  Entry,
  FenceOptions,
  Held,
  Members,
  WaitOptions,
  WriteOptions,
} from './cluster.ts';
export { type ConnectClusterOptions, connectCluster } from './connect-cluster.ts';
export {
  type ContinueAloneOptions,
  type ContinuedAlone,
  continueAlone,
} from './force-new-cluster.ts';
export { ClusterError, type ClusterErrorCode, type ClusterErrorOptions } from './errors.ts';
export { type OpenClusterOptions, openCluster } from './open-cluster.ts';
