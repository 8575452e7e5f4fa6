/**
 * Notices that two copies use the same replica id, as after duplicating a tab or restoring a
 * backup. Both then give the same names to different edits, which shows when one copy receives
 * edits of the other.
 *
 * Invariant: nothing is merged that follows on edits of one copy where those of another are known.
 * Cost: O(length) of an update that was known already; of one that is new O(1) for each event that
 * it follows on.
 */
import { crc32 } from '@ds/internal';
import { ByteWriter } from '../bytes.ts';
import type { IdConflict } from '../errors.ts';
import { endBefore, missingFor } from './event-ids.ts';
import type { History } from './history.ts';
import { BACKSPACE, DELETE, eventsOf, INSERT } from './operation-log.ts';
import { type EventId, expectedAt, type Segment, sequenceAfter, writeText } from './update.ts';

/** So many events, up to one, tell whose that is. */
const CHECKSUM_EVENTS = 16;

/** The events that one follows on: its author's last, and those that it names. */
export function dependenciesOf({
  replica,
  sequence,
  parents = [],
}: Pick<Segment, 'replica' | 'sequence' | 'parents'>): readonly EventId[] {
  return sequence === 0 ? parents : [{ replica, sequence: sequence - 1 }, ...parents];
}

/**
 * A sum of what the authors of known `events` did last, up to these. Two copies that use one id
 * have done different things there. Undefined when not all of that is remembered.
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
        // To delete a single character is the same in either direction.
        writer.integer(kind === BACKSPACE ? DELETE : kind);
        writer.integer(position);
        writer.integer(count);
        if (kind === INSERT) writeText(writer, log.content.slice(contentStart, contentStart + 1));
      }
    }
  }
  return crc32(writer.view());
}

/** Finds out from the segments of one update whether copies share an id. */
export class ReplicaIdConflictDetector {
  /** Of which replicas to leave out what follows, and which id is used twice. */
  #conflicts: Map<number, IdConflict> | undefined;
  /** Up to where the segments of each replica were the same here. */
  readonly agreed: Map<number, number> = new Map();

  /**
   * Whether `segment` is of another copy than the one known here, or follows on one; then so does
   * all that comes after it. Whoever `hasEdited` under the id `own` knows all that was written
   * under it, but for what another wrote.
   */
  conflicts(history: History, segment: Segment, own: number, hasEdited: boolean): boolean {
    const { replica, sequence, checksum } = segment;
    const isMine = hasEdited && replica === own;
    // Nearly always the segment is new, and there is nothing to compare.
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

  /** What to tell of: that somebody uses the id `own` matters most. */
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

  /** What `segment` follows on, if that is of another copy and in the same update. */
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

/** An event that `segment` follows on and that is another here; this copy's own, if that may be. */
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

/** The first event of `segment` that is known here as something else; undefined when none is. */
function firstDifference(history: History, segment: Segment): number | undefined {
  const { graph, log } = history;
  const { replica, sequence, kind, offset, count, text } = segment;
  const first = graph.eventOf(replica, sequence);
  if (first < 0) return undefined;
  const start = offset + expectedAt(kind, endBefore(history, segment), sequence);
  const step = kind === INSERT ? 1 : -1;
  const known = Math.min(eventsOf(kind, count), graph.count(replica) - sequence);
  for (let done = 0; done < known; ) {
    const event = graph.eventOf(replica, sequence + done);
    const cursor = log.cursor(event);
    // What somebody else typed on is in the same run of the log.
    cursor.take(kind === INSERT ? Math.min(known - done, graph.contiguous(event)) : 1);
    // To delete a single character is the same in either direction.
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
