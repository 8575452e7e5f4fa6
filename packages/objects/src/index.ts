export {
  type DirectoryObjectsOptions,
  openDirectoryObjects,
} from './directory/open-directory-objects.ts';
export { ObjectsError, type ObjectsErrorCode, type ObjectsErrorOptions } from './errors.ts';
export type {
  Body,
  CallOptions,
  ChunkLocation,
  Condition,
  CopyOptions,
  DeleteOptions,
  GetOptions,
  ListOptions,
  ObjectContent,
  ObjectInfo,
  ObjectPage,
  ObjectStore,
  ObjectSummary,
  PutOptions,
  StoredObject,
  VersionCondition,
} from './object-store.ts';
export {
  openReplicatedObjects,
  type RepairOptions,
  type ReplicatedObjects,
  type ReplicatedObjectsStatus,
} from './replicated/open-replicated-objects.ts';
export type { ReplicatedObjectsOptions } from './replicated/options.ts';
export type { RepairReport } from './replicated/repair-pass.ts';
