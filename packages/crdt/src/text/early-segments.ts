/** Segments of a text that came too early. */

import { PendingUpdates } from './pending-updates.ts';
import type { ReplicaIdConflictDetector } from './replica-id-conflict.ts';
import type { Segment } from './update.ts';

export interface PendingSegment {
  readonly segment: Segment;
  /** Of the update that it came with. */
  readonly detector: ReplicaIdConflictDetector;
}

export function pendingSegments(maxBytes: number): PendingUpdates<PendingSegment> {
  return new PendingUpdates(
    maxBytes,
    ({ segment }) => 2 * segment.text.length,
    ({ segment: a }, { segment: b }) =>
      // Two copies under one id call different edits by one name.
      a.replica === b.replica &&
      a.sequence === b.sequence &&
      a.count === b.count &&
      a.offset === b.offset &&
      a.text === b.text &&
      a.checksum === b.checksum,
  );
}
