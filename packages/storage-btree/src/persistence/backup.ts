/**
 * Online backup of the data file.
 *
 * The backup registers as a reader, so the pages of a durable checkpoint are not overwritten while
 * it copies them in chunks. The meta pages are written last, and the file is then renamed to
 * `tree.data`. Until then, a marker in the target keeps it from opening as a new store.
 *
 * Cost: one read and one write of the file. Pages freed during the backup cannot be reused until it
 * ends.
 */
import type { FileSystem } from '@ds/storage';
import { assertNoForeignFiles, openDirectory } from '@ds/storage/internal';
import { newDraft, type OpenedData, publish } from './data-file.ts';
import { encodeMeta, type Meta } from './meta.ts';

/** The options of {@link BtreeStore.backup}. */
export interface BackupOptions {
  /** Aborts the backup. An incomplete backup cannot be opened. */
  readonly signal?: AbortSignal;
}

/** Bytes copied before yielding to the event loop. */
const SLICE_BYTES = 1024 * 1024;

/**
 * Writes a durable copy of the checkpoint `meta` into the empty directory `target`. The caller must
 * keep the checkpoint's pages from being reused, or else throw from `check`, which precedes each read.
 * @throws {StorageError} on a file system error
 */
export async function writeBackup(
  { data, fileSystem }: { readonly data: OpenedData; readonly fileSystem: FileSystem },
  meta: Meta,
  target: string,
  check: () => void,
): Promise<void> {
  const { file } = data.pager.file;
  const copy = newDraft(fileSystem, target);
  try {
    const buffer = new Uint8Array(SLICE_BYTES);
    const end = data.pager.file.offsetOf(meta.end);
    for (let at = data.pager.file.offsetOf(1); at < end; at += buffer.length) {
      check();
      const piece = buffer.subarray(0, Math.min(buffer.length, end - at));
      const read = file.read(at, piece);
      copy.write(at, piece.subarray(0, read));
      await copy.datasync();
    }
  } catch (error) {
    copy.close();
    // Remove the partial copy, which may have filled the disk.
    fileSystem.remove(copy.path);
    throw error;
  }
  // The checkpoint contains all earlier writes, so the backup needs no log.
  const log = { ...meta.log, logNumber: 0 };
  await publish(fileSystem, target, copy, encodeMeta({ ...meta, log }));
}

/**
 * Creates the backup directory and returns its path.
 * @throws {StorageError} `STORAGE_EXISTS` if it already holds a store
 */
export async function openTarget(fileSystem: FileSystem, target: string): Promise<string> {
  const directory = await openDirectory(fileSystem, target);
  assertNoForeignFiles(fileSystem, directory, 'STORAGE_EXISTS');
  return directory;
}
