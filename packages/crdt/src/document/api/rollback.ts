/** Converts a saved document to format 1, which earlier releases read, for `ds-migrate --rollback`. */
import { checkSave } from '../../errors.ts';
import { exceeds } from '../../sync/version-vector.ts';
import { writeUpdateArchive } from '../history/serialize.ts';
import { pruning } from '../snapshots/prune.ts';
import { Document } from './document.ts';

/**
 * Returns a save of format 1 with the same history. The content follows from that.
 * @throws {CrdtError} if the save is corrupt, or its history does not replay.
 */
export function toUpdateFormat(saved: Uint8Array): Uint8Array {
  const options = { replica: 0, schema: {}, pruning };
  const original = Document.load(saved, options);
  const converted = writeUpdateArchive(original.updateSince());

  // A load of format 1 validates every commit, as the earlier release will.
  const replayed = Document.load(converted, options);
  checkSave(!exceeds(original.version(), replayed.version()));
  return converted;
}
