/** Node-specific exports: the disk file system and the `inspect` command line. */
export {
  type HostAccess,
  hostAccessOf,
  inheritHostAccess,
  nodeFileSystem,
  privateFileSystem,
  spareAddressBytes,
} from './node-file-system.ts';
export { type InspectTarget, runInspect } from './node-inspect.ts';
