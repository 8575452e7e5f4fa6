/** The file system on Node's disks. */
export { nodeFileSystem, privateFileSystem } from './node-file-system.ts';
