/** The part of `@ds/storage/internal` that needs Node. */

export { runBackup } from './node-backup.ts';
export {
  type HostAccess,
  hostAccessOf,
  inheritHostAccess,
  spareAddressBytes,
} from './node-file-system.ts';
export { type InspectTarget, runInspect } from './node-inspect.ts';
export { runSalvage } from './node-salvage.ts';
