/**
 * Detects two writers that share a replica id, as after duplicating a tab or restoring a backup.
 * They give equal ids to different edits, which shows when one receives the other's edits.
 *
 * Invariant: an edit that depends on one writer's edits is never merged on top of the other's.
 * Cost: O(length) for an update that is already known; for a new one, O(1) per direct dependency.
 */
import { crc32 } from '@ds/internal';
import { ByteWriter } from '../encoding/bytes.ts';
import type { IdConflict } from '../errors.ts';
import { endBefore, missingFor } from './event-ids.ts';
import type { History } from './history.ts';
import { BACKSPACE, DELETE, eventsOf, INSERT } from './operation-log.ts';
import { type EventId, expectedAt, type Segment, sequenceAfter, writeText } from './update.ts';

/** The number of an author's most recent events that a dependency checksum covers. */
const CHECKSUM_EVENTS = 16;

/** Returns the direct dependencies of a segment: the author's previous event and listed parents. */
export function dependenciesOf({
  replica,
  sequence,
  parents = [],
}: Pick<Segment, 'replica' | 'sequence' | 'parents'>): readonly EventId[] {
  return sequence === 0 ? parents : [{ replica, sequence: sequence - 1 }, ...parents];
}

/**
 * Returns a checksum of each given event and its author's preceding operations. It differs between
 * two writers with one id. Undefined if some of those operations are unknown or pruned.
 */
export function dependencyChecksum(
  { graph, log }: History,
  events: readonly EventId[],
): number | undefined {
  const writer = new ByteWriter();
  for (const { replica, sequence } of events) {
    const first = Math.max(0, sequence + 1 - CHECKSUM_EVENTS);
    const ranges = graph.rangesOf(replica, first, sequence + 1 - first);
    if (ranges.length === 0) return undefined;
    for (const { start, end } of ranges) {
      const cursor = log.cursor(start);
      for (let event = start; event < end; event += 1) {
        cursor.take(1);
        const { kind, position, count, contentStart } = cursor;
        // Deleting one character forward or backward is the same operation.
        writer.integer(kind === BACKSPACE ? DELETE : kind);
        writer.integer(position);
        writer.integer(count);
        if (kind === INSERT) writeText(writer, log.content.slice(contentStart, contentStart + 1));
      }
    }
  }
  return crc32(writer.view());
}

/** Detects replica id conflicts among the segments of one update. */
export class ReplicaIdConflictDetector {
  /** The conflicts found, by the replica whose further segments must be skipped. */
  #conflicts: Map<number, IdConflict> | undefined;
  /** The version up to which the update's segments match the local history. */
  readonly agreed: Map<number, number> = new Map();

  /**
   * Whether `segment` is from a second writer with a known id, or depends on one. If so, all later
   * segments of its replica conflict too. A replica that `hasEdited` knows all of its own events,
   * so unknown events under the id `own` are a conflict.
   */
  conflicts(history: History, segment: Segment, own: number, hasEdited: boolean): boolean {
    const { replica, sequence, checksum } = segment;
    const isMine = hasEdited && replica === own;
    // Fast path: a new segment without a checksum has nothing to compare.
    if (
      this.#conflicts ||
      checksum !== undefined ||
      isMine ||
      sequence < history.graph.count(replica)
    ) {
      const conflict = this.#conflicts?.get(replica) ?? this.#find(history, segment, own, isMine);
      if (conflict !== undefined) {
        (this.#conflicts ??= new Map()).set(replica, conflict);
        return true;
      }
    }
    this.agreed.set(replica, sequenceAfter(segment));
    return false;
  }

  /** Returns the conflict to report, preferring one on the local id `own`. */
  primaryConflict(own: number): IdConflict | undefined {
    const conflicts = this.#conflicts && [...this.#conflicts.values()];
    return conflicts?.find(({ replica }) => replica === own) ?? conflicts?.[0];
  }

  #find(history: History, segment: Segment, own: number, isMine: boolean): IdConflict | undefined {
    const known = history.graph.count(segment.replica);
    const beyond = isMine && sequenceAfter(segment) > known ? known : undefined;
    return (
      this.#inheritedConflict(segment) ??
      conflictingDependency(history, segment, own) ??
      this.#conflictAt(segment, firstDifference(history, segment) ?? beyond)
    );
  }

  /** Returns a conflict found earlier in this update that affects one of the segment's parents. */
  #inheritedConflict({ parents = [] }: Segment): IdConflict | undefined {
    for (const { replica, sequence } of parents) {
      const conflict = this.#conflicts?.get(replica);
      if (conflict?.replica === replica && sequence >= conflict.sequence) return conflict;
    }
    return undefined;
  }

  #conflictAt(segment: Segment, sequence: number | undefined): IdConflict | undefined {
    if (sequence === undefined) return undefined;
    const { replica } = segment;
    const isFirst =
      sequence === 0 || sequence > segment.sequence || sequence === this.agreed.get(replica);
    return { replica, sequence, isFirst };
  }
}

/**
 * Returns a conflict if the segment's dependency checksum differs. Blames the local id if it can.
 */
function conflictingDependency(
  history: History,
  segment: Segment,
  own: number,
): IdConflict | undefined {
  const { checksum } = segment;
  if (checksum === undefined || missingFor(history, segment) !== undefined) return undefined;
  const events = dependenciesOf(segment);
  if ((dependencyChecksum(history, events) ?? checksum) === checksum) return undefined;
  const { replica, sequence } =
    events.find((event) => event.replica === own) ?? (events[0] as EventId);
  return { replica, sequence, isFirst: sequence === 0 };
}

/** Returns the sequence of the segment's first event that differs from the local one, if any. */
function firstDifference(history: History, segment: Segment): number | undefined {
  const { graph, log } = history;
  const { replica, sequence, kind, offset, count, text } = segment;
  const first = graph.eventOf(replica, sequence);
  if (first < 0) return undefined;
  const start = offset + expectedAt(kind, endBefore(history, segment), sequence);
  const step = kind === INSERT ? 1 : -1;
  const known = Math.min(eventsOf(kind, count), graph.count(replica) - sequence);
  for (let done = 0; done < known;) {
    const event = graph.eventOf(replica, sequence + done);
    const cursor = log.cursor(event);
    // A run of the log may continue with another author's typing, so stop at the graph's run.
    cursor.take(kind === INSERT ? Math.min(known - done, graph.contiguous(event)) : 1);
    // Deleting one character forward or backward is the same operation.
    const here = cursor.kind === BACKSPACE ? DELETE : cursor.kind;
    const isSame =
      here === (kind === BACKSPACE ? DELETE : kind) &&
      cursor.position === start + step * done &&
      (kind === INSERT || cursor.count === (kind === BACKSPACE ? 1 : count));
    if (!isSame) return sequence + done;
    if (kind === INSERT) {
      const { contentStart, count: length } = cursor;
      const typed = log.content.slice(contentStart, contentStart + length);
      const other = text.slice(done, done + length);
      if (typed !== other) {
        let same = 0;
        while (typed[same] === other[same]) same += 1;
        return sequence + done + same;
      }
    }
    done += cursor.events;
  }
  return undefined;
}
