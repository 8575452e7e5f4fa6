/** Resolves the keys of the reports that `prune` takes, which may be replica ids or names. */
import { replicaIdOf } from '../replica-name.ts';
import type { Reports, VersionVector } from './update.ts';

/**
 * Returns `reports` by replica id.
 *
 * A name under which nothing in `known` was written belongs to a replica that only reads, or to a
 * node that writes under another id, as `onReport` gives the node's name. The two cannot be told
 * apart, so every writer without a report then counts as alive, and its edits stay undoable. It gets
 * the newest counts of those names: that lowers no minimum, and reveals its edits in flight.
 */
export function reportsById(
  reports: Reports,
  known: VersionVector,
  own: number,
): ReadonlyMap<number, VersionVector> {
  const byId = new Map<number, VersionVector>();
  let unattributed: Map<number, number> | undefined;
  for (const [key, report] of reports) {
    const id = replicaIdOf(key);
    byId.set(id, report);
    if (typeof key === 'number' || known.has(id)) continue;
    unattributed ??= new Map();
    for (const [author, count] of report) {
      unattributed.set(author, Math.max(count, unattributed.get(author) ?? 0));
    }
  }
  if (unattributed === undefined) return byId;
  for (const writer of known.keys()) {
    if (writer !== own && !byId.has(writer)) byId.set(writer, unattributed);
  }
  return byId;
}
