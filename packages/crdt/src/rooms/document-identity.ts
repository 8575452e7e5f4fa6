/**
 * Tells two documents apart that had the same name at different times, as after a server has lost
 * its disk or was begun anew: pages that still have the old one must not mix it with the new one.
 *
 * The first event of a document is the server's, with a random number in it. It is part of the
 * history, so every copy has it. A document that was never on a server has none, and may go to any.
 */
import { ByteReader } from '../bytes.ts';
import { BASE } from '../document/commits.ts';
import type { VersionVector } from '../text/update.ts';

/** The server writes as this replica. */
export const SERVER = 0;

/** The first event as bytes; empty for a document that was never on a server. */
export function documentIdOf(
  document: { updateSince(known: VersionVector, maxBytes: number): Uint8Array },
  version: VersionVector,
): Uint8Array {
  const known = new Map(version);
  const update = known.delete(SERVER) ? document.updateSince(known, 1) : new Uint8Array(0);
  if (update[0] !== BASE) return update;
  // What has forgotten the event keeps it for this alone, in front of all else.
  const reader = new ByteReader(update, 1);
  reader.integer();
  return reader.bytes(reader.integer()).slice();
}
