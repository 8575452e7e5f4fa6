export type { AuditEntry } from './access/audit-log.ts';
export {
  type ForceNewClusterOptions,
  type ForceNewClusterResult,
  forceNewCluster,
} from './backup/force-new-cluster.ts';
export {
  type RestoreClusterOptions,
  type RestoreClusterResult,
  restoreCluster,
} from './backup/restore-cluster.ts';
export { type ConnectClusterOptions, connectCluster } from './client/connect-cluster.ts';
export type {
  AddMemberOptions,
  BatchOperation,
  BatchOptions,
  BatchWrite,
  CallOptions,
  Change,
  Cluster,
  ClusterClient,
  ClusterHandle,
  ClusterJournal,
  ClusterProblem,
  ClusterStatus,
  Entry,
  FenceOptions,
  KeyCondition,
  LeadOptions,
  LockHandle,
  LockHolder,
  MemberHandle,
  Members,
  ObjectsOptions,
  PutOptions,
  TryLockResult,
  WaitOptions,
  WriteOptions,
} from './cluster.ts';
export type * from './collections/api.ts';
export {
  type CollectionDefinition,
  type CollectionIndexOptions,
  type CollectionOptions,
  collection,
} from './collections/collection.ts';
export type {
  CollectionQuery,
  FieldPath,
  IndexKeyOf,
  IndexShape,
  LeadingKey,
  WholeKey,
} from './collections/index-types.ts';
export { openCollections } from './collections/open-collections.ts';
export {
  type ContinueAloneOptions,
  type ContinuedAlone,
  continueAlone,
  type Held,
} from './deprecated.ts';
export { ClusterError, type ClusterErrorCode, type ClusterErrorOptions } from './errors.ts';
export type {
  ClusterTls,
  OpenClusterOptions,
  OpenClusterWithTransportOptions,
} from './member/open-cluster.ts';
export { openCluster } from './open-cluster.ts';
export type { SchemaIssue, SchemaResult, StandardSchema } from './stores/standard-schema.ts';
export type {
  AlterationInfo,
  AlterOptions,
  ChangesOptions,
  CheckIndexesOptions,
  IncrementOptions,
  MemberStatus,
  MergeFunction,
  MoveOptions,
  OpenStoreOptions,
  PromoteStoreOptions,
  QueryPage,
  RepairStoreOptions,
  ReplicaStatus,
  ShardInfo,
  ShardOptions,
  Store,
  StoreCallOptions,
  StoreChange,
  StoreChanges,
  StoreDefinition,
  StoreHandle,
  StoreIndex,
  StoreInfo,
  StoreLostWrite,
  StoreSnapshot,
  StoreSnapshotOptions,
  StoreStatus,
  Stores,
  StoresHandle,
  StoresStatus,
  StoreTopology,
  StoreTransaction,
  TtlOptions,
  TypedStoreOptions,
} from './stores/store.ts';
