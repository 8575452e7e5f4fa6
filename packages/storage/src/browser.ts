export {
  type OpfsFileSystem,
  type OpfsFileSystemOptions,
  openOpfsFileSystem,
} from './opfs/opfs-file-system.ts';
