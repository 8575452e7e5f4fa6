/** Backups of stores and remote administration. A separate entry point, loaded only on request. */

export {
  type AdminHandler,
  type AdminHandlerOptions,
  createAdminHandler,
} from './operator/admin/http-handler.ts';
export { type TokenInfo, type Tokens, tokensOf } from './operator/admin/tokens.ts';
export { type BackupStoresOptions, backupStores } from './operator/backup/backup-stores.ts';
export type { BackupKeyOptions } from './operator/backup/envelope.ts';
export type { RestoredObjectStore } from './operator/backup/restore-objects.ts';
export {
  type RestoredStore,
  type RestoreProgress,
  type RestoreStoresOptions,
  type RestoreStoresResult,
  restoreStores,
  type SiblingMerge,
} from './operator/backup/restore-stores.ts';
export {
  type BackedUpObjectStore,
  type BackedUpStore,
  type BackupSummary,
  extractClusterState,
  verifyBackup,
} from './operator/backup/verify-backup.ts';
