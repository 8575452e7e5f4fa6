/** Finds files that hold a saved text of release 0.1.0, whatever their names. */
import { join } from 'node:path';
import type { FileSystem } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';
import type { Converter, Scan, Unit } from '../converter.ts';
import { MigrateError } from '../errors.ts';
import { HEADER_BYTES, isOldFormat, readArchive } from './archive.ts';
import { convertSavedText, loadText } from './saved-text.ts';

export const savedTextConverter: Converter = {
  detect: (scan) =>
    scan.directories.flatMap(({ path, files }) =>
      files.filter((name) => isOldText(scan, join(path, name))).map((name) => unitOf(path, name)),
    ),
};

/** Why an unrelated file may fail to open, by the code of the system error. */
const SKIP_REASONS = new Map([
  ['EACCES', 'permission denied'],
  ['EPERM', 'permission denied'],
  ['ENOENT', 'deleted during the search'],
]);

/** Every file is examined, so one that cannot be opened must not stop the migration. */
function isOldText({ fileSystem, skip }: Scan, path: string): boolean {
  try {
    return isOldFormat(read(fileSystem, path, HEADER_BYTES));
  } catch (error) {
    const { cause } = error as { cause?: NodeJS.ErrnoException };
    const reason = SKIP_REASONS.get(cause?.code ?? '');
    if (reason === undefined) throw error;
    skip(path, reason);
    return false;
  }
}

function unitOf(directory: string, name: string): Unit {
  const path = join(directory, name);
  let converted: Uint8Array = new Uint8Array(0);
  return {
    kind: 'saved text',
    claims: [{ path: directory, files: [name] }],
    async convert({ fileSystem, staging, progress }) {
      try {
        converted = convertSavedText(read(fileSystem, path));
      } catch (error) {
        if (!(error instanceof MigrateError)) throw error;
        throw new MigrateError(error.code, `${path}: ${error.message}`, { path, cause: error });
      }
      const file = fileSystem.open(join(staging(directory), name), { mode: 'create' });
      try {
        file.write(0, converted);
      } finally {
        file.close();
      }
      progress(1);
    },
    async verify({ fileSystem, staging }) {
      const staged = read(fileSystem, join(staging(directory), name));
      const isIntact = compareBytes(staged, converted) === 0;
      converted = new Uint8Array(0);
      const { text } = readArchive(read(fileSystem, path));
      if (isIntact && loadText(staged).toString() === text) return;
      const message = `the converted copy of ${path} differs from the original. Check the disk and run ds-migrate again`;
      throw new MigrateError('MIGRATE_MISMATCH', message, { path });
    },
  };
}

function read(fileSystem: FileSystem, path: string, maxBytes = Infinity): Uint8Array {
  const file = fileSystem.open(path, { mode: 'read' });
  try {
    const bytes = new Uint8Array(Math.min(file.size(), maxBytes));
    return bytes.subarray(0, file.read(0, bytes));
  } finally {
    file.close();
  }
}
