/** Converts a saved document to format 1, which earlier releases read, for `ds-migrate --rollback`. */
import { writeUpdateArchive } from '../history/serialize.ts';
import { pruning } from '../snapshots/prune.ts';
import { Document } from './document.ts';

/**
 * Returns a save of format 1 with the same history. The content follows from that.
 * @throws {CrdtError} if the save is corrupt.
 */
export function toUpdateFormat(saved: Uint8Array): Uint8Array {
  return writeUpdateArchive(
    Document.load(saved, { replica: 0, schema: {}, pruning }).updateSince(),
  );
}
