/** Encodes the events that a peer lacks as an update (update.ts). */
import { ByteWriter } from '../encoding/bytes.ts';
import { exceeds } from '../sync/version-vector.ts';
import { endBefore, parentIds } from './event-ids.ts';
import type { History } from './history.ts';
import { INSERT } from './operation-log.ts';
import { dependenciesOf, dependencyChecksum } from './replica-id-conflict.ts';
import {
  BASE,
  expectedAt,
  MAX_EVENTS,
  type Segment,
  segmentOf,
  type VersionVector,
  writeSegment,
} from './update.ts';

interface Limits {
  /** Includes only the events in this version. */
  readonly until?: VersionVector;
  readonly maxBytes?: number | undefined;
  /** Skips this many events, in local arrival order. */
  readonly after?: number | undefined;
}

/**
 * Encodes the events that version `from` lacks, truncated after about `maxBytes`. If `from` lacks a
 * pruned event, the update starts with the complete base snapshot.
 */
export function updateBetween(
  history: History,
  from: VersionVector,
  { until, maxBytes = Number.MAX_SAFE_INTEGER, after = 0 }: Limits = {},
): Uint8Array {
  const { graph, log, base } = history;
  const writer = new ByteWriter(1024);
  if (base !== undefined && graph.runAfter(after) === 0 && exceeds(base.counts, from)) {
    const bytes = base.bytes();
    writer.byte(BASE);
    writer.integer(bytes.length);
    writer.bytes(bytes);
  }
  let before: Segment | undefined;
  let index = graph.runAfter(after);
  for (; index < graph.runs && writer.length < maxBytes; index += 1) {
    const { start, end: last, replica, sequence, parents } = graph.run(index);
    const count = until === undefined ? MAX_EVENTS : (until.get(replica) ?? 0);
    const end = Math.min(last, start + count - sequence);
    let event = start + Math.max(0, (from.get(replica) ?? 0) - sequence);
    if (event >= end) continue;
    const cursor = log.cursor(event);
    let ended = endBefore(history, { replica, sequence: sequence + event - start });
    while (event < end && writer.length < maxBytes) {
      cursor.take(Math.min(end - event, maxBytes));
      const { kind, position, count, contentStart } = cursor;
      const text = kind === INSERT ? log.content.slice(contentStart, contentStart + count) : '';
      const named = event === start ? parentIds(history, parents, replica) : undefined;
      const nth = sequence + event - start;
      const offset = position - expectedAt(kind, ended, nth);
      // Add a checksum if the receiver has the dependencies: they could be from another writer with
      // that id.
      const events = dependenciesOf({ replica, sequence: nth, parents: named });
      const isThere = events.some((each) => each.sequence < (from.get(each.replica) ?? 0));
      const past = isThere ? dependencyChecksum(history, events) : undefined;
      const segment = segmentOf(replica, nth, kind, offset, count, text, named, past);
      writeSegment(writer, segment, before);
      before = segment;
      ended = cursor.end;
      event += cursor.events;
    }
  }
  return writer.take();
}
