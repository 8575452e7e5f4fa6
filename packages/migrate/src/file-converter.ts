/** The converter of a format whose data is one whole file, whatever its name. */
import { join } from 'node:path';
import { compareBytes, readFirstBytes, readWholeFile } from '@ds/storage/internal';
import type { Converter, Scan, Unit } from './converter.ts';
import { MigrateError } from './errors.ts';

export interface FileFormat {
  /** The format's name in messages. */
  readonly kind: string;
  /** How many of a file's first bytes `recognizes` needs. */
  readonly headerBytes: number;
  recognizes(header: Uint8Array): boolean;
  convert(original: Uint8Array): Uint8Array;
  /** Compares the contents, unless `convert` has done that. */
  isEqual?(original: Uint8Array, converted: Uint8Array): boolean;
}

export function fileConverter(format: FileFormat): Converter {
  return {
    detect: (scan) =>
      scan.directories.flatMap(({ path, files }) =>
        files
          .filter((name) => hasFormat(scan, join(path, name), format))
          .map((name) => unitOf(path, name, format)),
      ),
  };
}

/** Why an unrelated file may fail to open, by the code of the system error. */
const SKIP_REASONS = new Map([
  ['EACCES', 'permission denied'],
  ['EPERM', 'permission denied'],
  ['ENOENT', 'deleted during the search'],
]);

/** Every file is examined, so one that cannot be opened must not stop the migration. */
function hasFormat({ fileSystem, skip }: Scan, path: string, format: FileFormat): boolean {
  try {
    return format.recognizes(readFirstBytes(fileSystem, path, format.headerBytes));
  } catch (error) {
    const { cause } = error as { cause?: NodeJS.ErrnoException };
    const reason = SKIP_REASONS.get(cause?.code ?? '');
    if (reason === undefined) throw error;
    skip(path, reason);
    return false;
  }
}

function unitOf(directory: string, name: string, { kind, convert, isEqual }: FileFormat): Unit {
  const path = join(directory, name);
  let converted: Uint8Array = new Uint8Array(0);
  return {
    kind,
    claims: [{ path: directory, files: [name] }],
    async convert({ fileSystem, staging, progress }) {
      try {
        converted = convert(readWholeFile(fileSystem, path));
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
      const staged = readWholeFile(fileSystem, join(staging(directory), name));
      const isIntact = compareBytes(staged, converted) === 0;
      converted = new Uint8Array(0);
      if (isIntact && (isEqual?.(readWholeFile(fileSystem, path), staged) ?? true)) return;
      const message = `the converted copy of ${path} differs from the original. Check the disk and run ds-migrate again`;
      throw new MigrateError('MIGRATE_MISMATCH', message, { path });
    },
  };
}
