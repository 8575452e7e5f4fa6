/**
 * The decisions on which durability rests. They are pure, and the simulation replaces each with a
 * mutant to show that it would notice.
 */
import type { View } from '@ds/hashring';
import { storageNodes, zoneOf } from './placement.ts';
import { type ChunkRecord, includesCopy, type Replica } from './records.ts';

export interface SafetyRules {
  /** Whether a chunk with copies on `nodes` may be acknowledged. */
  isDurable(view: View, nodes: readonly string[], minReplicas: number): boolean;
  /**
   * Whether repair may remove the other copies from a chunk's record. `intactTargets` are the nodes
   * that should hold the chunk and have an intact copy.
   */
  mayDropCopies(
    view: View,
    intactTargets: readonly string[],
    wanted: number,
    minReplicas: number,
  ): boolean;
  /** Whether the next record may list a file that `record` does not. */
  mayAdopt(copy: Replica, record: ChunkRecord): boolean;
  /**
   * Whether a file may be removed, because no future record of its chunk can list it. `record` may
   * be the current record or any earlier one.
   */
  isSuperseded(copy: Replica, record: ChunkRecord): boolean;
  /** Whether a file without a chunk record belongs to nothing. */
  isOrphan(state: 'open' | 'live' | 'dead' | 'unknown'): boolean;
}

export const SAFE_RULES: SafetyRules = {
  // Copies in one zone would not survive its loss, however many there are.
  isDurable(view, nodes, minReplicas) {
    const zones = (ids: readonly string[]): number =>
      new Set(ids.map((id) => zoneOf(view, id))).size;
    const wantedZones = Math.min(2, minReplicas, zones(storageNodes(view)));
    return nodes.length >= minReplicas && zones(nodes) >= wantedZones;
  },

  // Copy first, then drop: a misplaced copy may be the only one.
  mayDropCopies: (view, intactTargets, wanted, minReplicas) =>
    wanted > 0 &&
    intactTargets.length >= wanted &&
    SAFE_RULES.isDurable(view, intactTargets, Math.min(minReplicas, wanted)),

  mayAdopt: (copy, record) => copy.generation > record.generation,

  // A copy of generation g can be added to a record only while the record's generation is below g.
  // So once the record has reached g without the copy, no later record lists it, and removing it is
  // safe however long the removal is delayed.
  isSuperseded: (copy, record) =>
    record.generation >= copy.generation && !includesCopy(record.replicas, copy),

  // The chunks of an open upload reach the disks before their records exist.
  isOrphan: (state) => state === 'unknown',
};
