/** The `backup DIRECTORY TARGET` command line of the engines. */
import type { FileSystem } from './file-system.ts';
import { nodeFileSystem } from './node-file-system.ts';
import { printLines, reportFailure } from './node-inspect.ts';
import { parsePaths } from './node-salvage.ts';

interface Reader {
  backup(target: string): Promise<void>;
  close(): Promise<void>;
}

/**
 * Opens the store in the process arguments with `openToRead`, and copies it. The exit code is 0 for
 * a complete copy, 1 for a failure, and 2 for invalid arguments.
 * @private
 */
export function runBackup(
  usage: string,
  openToRead: (place: { directory: string; fileSystem: FileSystem }) => Promise<Reader>,
): void {
  const paths = parsePaths(usage);
  if (paths === undefined) return;
  const { directory, target } = paths;

  const copy = async (): Promise<void> => {
    const store = await openToRead({ directory, fileSystem: nodeFileSystem() });
    try {
      await store.backup(target);
    } finally {
      await store.close();
    }
    printLines([`copied ${directory} to ${target}`]);
  };
  copy().catch(reportFailure);
}
