/** Finds files that hold a saved text of release 78e7923, whatever their names. */
import { join } from 'node:path';
import { compareBytes, type FileSystem } from '@ds/storage';
import type { Converter, Unit } from '../converter.ts';
import { MigrateError } from '../errors.ts';
import { HEADER_BYTES, isOldFormat, readArchive } from './archive.ts';
import { convertSavedText, loadText } from './saved-text.ts';

export const savedTextConverter: Converter = {
  detect: ({ fileSystem, directories }) =>
    directories.flatMap(({ path, files }) =>
      files
        .filter((name) => isOldFormat(read(fileSystem, join(path, name), HEADER_BYTES)))
        .map((name) => unitOf(path, name)),
    ),
};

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
