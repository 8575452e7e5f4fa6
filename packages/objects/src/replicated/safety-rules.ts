/** The decisions on which durability rests, as pure functions. */
import type { View } from '@ds/hashring';
import { storageNodes, zoneOf } from './placement.ts';
import { type ChunkRecord, includesCopy, type Replica } from './records.ts';

/**
 * Whether a chunk with copies on `nodes` may be acknowledged. Copies in one zone would not survive
 * its loss, however many there are.
 */
export function isDurable(view: View, nodes: readonly string[], minReplicas: number): boolean {
  const zones = (ids: readonly string[]): number => new Set(ids.map((id) => zoneOf(view, id))).size;
  const wantedZones = Math.min(2, minReplicas, zones(storageNodes(view)));
  return nodes.length >= minReplicas && zones(nodes) >= wantedZones;
}

/**
 * Whether repair may remove the other copies from a chunk's record. It copies first and then drops,
 * because a misplaced copy may be the only one.
 * @param intactTargets the nodes that should hold the chunk and have an intact copy
 */
export function mayDropCopies(
  view: View,
  intactTargets: readonly string[],
  wanted: number,
  minReplicas: number,
): boolean {
  if (wanted === 0 || intactTargets.length < wanted) return false;
  return isDurable(view, intactTargets, Math.min(minReplicas, wanted));
}

/** Whether the next record may list a file that `record` does not. */
export function mayAdopt(copy: Replica, record: ChunkRecord): boolean {
  return copy.generation > record.generation;
}

/**
 * Whether a file may be removed, because no future record of its chunk can list it. `record` may be
 * the current record or any earlier one.
 *
 * A copy of generation g can be added to a record only while the record's generation is below g. So
 * once the record has reached g without the copy, no later record lists it, and removing it is safe
 * however long the removal is delayed.
 */
export function isSuperseded(copy: Replica, record: ChunkRecord): boolean {
  return record.generation >= copy.generation && !includesCopy(record.replicas, copy);
}
