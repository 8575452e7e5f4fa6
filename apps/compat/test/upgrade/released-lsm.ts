/** Bundled against a release, to open the stores that this checkout writes. */
export { nodeFileSystem } from '@ds/storage/node';
export { openLsmStore, snappyCodec } from '@ds/storage-lsm';
