/** Backups of stores and remote administration. A separate entry point, loaded only on request. */

export {
  type AdminHandler,
  type AdminHandlerOptions,
  createAdminHandler,
} from './admin/handler.ts';
export { type TokenInfo, type Tokens, tokensOf } from './admin/tokens.ts';
export { type BackupStoresOptions, backupStores } from './backup/backup-stores.ts';
export type { BackupKeyOptions } from './backup/envelope.ts';
export type { RestoredObjectStore } from './backup/restore-objects.ts';
export {
  type RestoredStore,
  type RestoreProgress,
  type RestoreStoresOptions,
  type RestoreStoresResult,
  restoreStores,
  type SiblingMerge,
} from './backup/restore-stores.ts';
export {
  type BackedUpObjectStore,
  type BackedUpStore,
  type BackupSummary,
  extractClusterState,
  verifyBackup,
} from './backup/verify-backup.ts';
