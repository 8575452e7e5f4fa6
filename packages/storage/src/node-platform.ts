/** `@ds/storage/internal/platform` on Node, Deno and Bun. */
import { nodeFileSystem } from './node-file-system.ts';
import type { OpenPlatformFileSystem } from './platform-file-system.ts';

export const openPlatformFileSystem: OpenPlatformFileSystem = async () => ({
  fileSystem: nodeFileSystem(),
  close: async () => {},
});
