/**
 * Finds out whether somebody else keeps data in a directory. An engine needs a directory for
 * itself: it would remove unknown files whose names look like its own. So a store is never created
 * beside another store, of whatever kind. Files of any other kind may lie there and do no harm.
 *
 * Cost: reads the first bytes of each file; only where a store is to be made.
 */
import { StorageError } from '../errors.ts';
import type { FileSystem } from '../file-system.ts';
import { readStart } from './whole-file.ts';

/** By the first bytes of any of its files, or of one file. */
const OCCUPANTS: readonly {
  readonly what: string;
  readonly start: string;
  readonly file?: string;
}[] = [
  { what: 'a store of @ds/storage-lsm', start: 'DSLSM' },
  { what: 'a store of @ds/storage-btree', start: 'DSBTR' },
  { what: 'the log of a Raft node', start: 'DSRAFT' },
  { what: 'a LevelDB or RocksDB database', start: 'MANIFEST-', file: 'CURRENT' },
  { what: 'an LMDB database', start: '', file: 'data.mdb' },
];

const LONGEST_START = 9;

/**
 * Checks that nobody keeps data in `directory`. `isOwn` names the files that are left to the
 * caller's own judgement.
 * @throws {StorageError} with `code`, saying who it is and what to do
 */
export function assertNoForeignFiles(
  fileSystem: FileSystem,
  directory: string,
  code: 'STORAGE_FORMAT' | 'STORAGE_EXISTS',
  isOwn: (name: string) => boolean = () => false,
): void {
  for (const name of fileSystem.list(directory)) {
    // Files that an interrupted migration has staged lie beside the old store, which is reported.
    if (isOwn(name) || name.startsWith('.ds-migrate')) continue;
    const path = `${directory}/${name}`;
    const start = String.fromCharCode(...startOf(fileSystem, directory, path));
    if (start === '') continue;
    const occupant = OCCUPANTS.find(
      (each) => start.startsWith(each.start) && (each.file ?? name) === name,
    );
    if (occupant === undefined) continue;
    // The engines' headers have the format version after the 8 bytes of magic.
    if (/^DS(LSM|BTR)/.test(start) && start.charCodeAt(8) === 1) {
      const message =
        `${directory} holds ${occupant.what} in format 1, which this release cannot read. ` +
        `Convert it with "ds-migrate ${directory}" from the package @ds/migrate`;
      throw new StorageError(code, message, { path });
    }
    const message =
      `${directory} holds ${occupant.what} (${name}), and nothing in it was touched. ` +
      'Open it with what made it, in the version that did, or give this one an empty directory ' +
      `beside it, such as ${directory}-2`;
    throw new StorageError(code, message, { path });
  }
}

/**
 * Undefined if it is not a file. A file that cannot be read is an error: nobody can tell then whose
 * directory it is.
 */
function startOf(fileSystem: FileSystem, directory: string, path: string): Iterable<number> {
  try {
    return readStart(fileSystem, path, LONGEST_START) ?? [];
  } catch (cause) {
    if (!(cause instanceof StorageError && cause.code === 'STORAGE_IO')) throw cause;
    const message =
      `${cause.message}; so nobody can tell whose data ${directory} holds, and nothing in it was ` +
      `touched. Make that file readable, or take an empty directory, such as ${directory}-2`;
    throw new StorageError('STORAGE_IO', message, { path, cause });
  }
}
