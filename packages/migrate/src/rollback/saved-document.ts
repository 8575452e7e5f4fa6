/** Converts saved documents to the format that release 0.15.0 reads, in memory and in files. */
import { CrdtError } from '@ds/crdt';
import { hasImage, toUpdateFormat } from '@ds/crdt/internal';
import { argument, bytes } from '@ds/internal';
import type { Converter } from '../converter.ts';
import { MigrateError } from '../errors.ts';
import { fileConverter } from '../file-converter.ts';

/**
 * Converts the result of `Document.save()` or `Rooms.read()` to format 1, which release 0.15.0 reads, with
 * its whole history. The current release reads the result too.
 *
 * @throws {MigrateError} `MIGRATE_CORRUPT` for corrupt or foreign bytes; `MIGRATE_UNSUPPORTED` for the
 *   format of a later release.
 * @example
 * ```ts
 * await database.update(id, rollBackSavedDocument(saved));
 * ```
 */
export function rollBackSavedDocument(saved: Uint8Array): Uint8Array {
  argument('rollBackSavedDocument: the saved document', saved, bytes);
  try {
    return toUpdateFormat(saved);
  } catch (cause) {
    if (!(cause instanceof CrdtError)) throw cause;
    if (cause.code === 'CRDT_FORMAT') {
      const message = `${cause.message}. Use the ds-migrate of the release that wrote it`;
      throw new MigrateError('MIGRATE_UNSUPPORTED', message, { cause });
    }
    const message = `a saved document is corrupt (${cause.message}). Restore it from a backup`;
    throw new MigrateError('MIGRATE_CORRUPT', message, { cause });
  }
}

/** Finds files that hold a saved document of format 2, whatever their names. */
export const savedDocumentConverter: Converter = fileConverter({
  kind: 'saved document',
  headerBytes: 5,
  recognizes: hasImage,
  convert: rollBackSavedDocument,
});
