export { type ConnectClusterOptions, connectCluster } from './api/client/connect-cluster.ts';
export type {
  ClusterTls,
  OpenClusterOptions,
  OpenClusterWithTransportOptions,
} from './api/embedded/default-stack.ts';
export { openCluster } from './api/open-cluster.ts';
export { ClusterError, type ClusterErrorCode, type ClusterErrorOptions } from './errors.ts';
export type {
  AddMemberOptions,
  BatchOperation,
  BatchOptions,
  BatchWrite,
  CallOptions,
  Change,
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
} from './interfaces/cluster.ts';
export type { SchemaIssue, SchemaResult, StandardSchema } from './interfaces/standard-schema.ts';
export type {
  AlterationInfo,
  AlterOptions,
  ChangesOptions,
  CheckIndexesOptions,
  DropOptions,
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
  StoresHandle,
  StoresStatus,
  StoreTopology,
  StoreTransaction,
  TtlOptions,
  TypedStoreOptions,
} from './interfaces/store.ts';
export type { AuditEntry } from './member/access/audit-log.ts';
export {
  type ForceNewClusterOptions,
  type ForceNewClusterResult,
  forceNewCluster,
} from './operator/backup/force-new-cluster.ts';
export {
  type RestoreClusterOptions,
  type RestoreClusterResult,
  restoreCluster,
} from './operator/backup/restore-cluster.ts';
export {
  type CollectionDefinition,
  type CollectionIndexOptions,
  type CollectionOptions,
  collection,
} from './stores/collections/collection-definition.ts';
export type * from './stores/collections/collection-interfaces.ts';
export type {
  CollectionQuery,
  FieldPath,
  IndexKeyOf,
  IndexShape,
  LeadingKey,
  WholeKey,
} from './stores/collections/index-types.ts';
export { openCollections } from './stores/collections/open-collections.ts';
