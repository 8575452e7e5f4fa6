/** Node-specific exports: the disk file system and the engines' command lines. */
export {
  type HostAccess,
  hostAccessOf,
  inheritHostAccess,
  nodeFileSystem,
  privateFileSystem,
  spareAddressBytes,
} from './node-file-system.ts';
export { type InspectTarget, runInspect } from './node-inspect.ts';
export { runSalvage } from './node-salvage.ts';
