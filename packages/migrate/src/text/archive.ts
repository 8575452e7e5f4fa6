/**
 * Reads a saved text of format 1, or of format 2, which adds a base: a snapshot of pruned history.
 *
 *     "DSTX", format
 *     section: length in UTF-16 units, text column
 *     section: [base column], graph column, kinds column, positions column,
 *              content length in UTF-16 units, content column
 *
 * A section is a length, its bytes and their CRC-32. The graph lists runs of events with their
 * parents; kinds and positions list runs of operations. The two kinds of run are not aligned.
 */

import { countWhile } from '@ds/internal';
import { crc32 } from '@ds/storage/internal';
import { ByteReader, MAX_EVENTS, MAX_REPLICA, malformed } from './bytes.ts';
import { decompress } from './decompress.ts';
import { DELETE_BACKWARD, DELETE_FORWARD, type EventId, INSERT, type Segment } from './segment.ts';

const MAGIC = [0x44, 0x53, 0x54, 0x58];
const FORMAT = 1;
const FORMAT_WITH_BASE = 2;
const EMPTY: Uint8Array = new Uint8Array(0);
/** Bounds the memory that replaying one long deletion takes. */
const MAX_SEGMENT_DELETIONS = 2 ** 14;

/** The length of the magic number and the format byte. */
export const HEADER_BYTES = 5;

export interface Archive {
  readonly text: string;
  readonly base: Uint8Array | undefined;
  /** The history after the base, parents first. It can be iterated once. */
  readonly segments: Iterable<Segment>;
}

/** The state of a replica after its last event: its event count and cursor position. */
interface ReplicaState {
  readonly count: number;
  readonly cursor: number;
}

interface Start {
  readonly replicas: ReadonlyMap<number, ReplicaState>;
  /** The parents of an event whose parents were all pruned. */
  readonly roots: readonly EventId[];
}

/** Consecutive events of one replica; `start` is the index of the first in the whole graph. */
interface EventRun extends EventId {
  readonly start: number;
  readonly count: number;
  readonly parents: readonly EventId[];
}

interface Operation {
  readonly kind: number;
  readonly position: number;
  readonly count: number;
  readonly text: string;
}

/** The format number of a saved text; undefined for other data. */
export function formatOf(header: Uint8Array): number | undefined {
  return MAGIC.every((byte, index) => header[index] === byte) ? header[MAGIC.length] : undefined;
}

export function isOldFormat(header: Uint8Array): boolean {
  const format = formatOf(header);
  return format === FORMAT || format === FORMAT_WITH_BASE;
}

/** Reads bytes for which {@link isOldFormat} holds. */
export function readArchive(bytes: Uint8Array): Archive {
  const reader = new ByteReader(bytes.subarray(HEADER_BYTES));
  const current = readSection(reader);
  const history = readSection(reader);
  reader.finish();
  const units = current.integer(MAX_EVENTS);
  const plain = readColumn(current);
  current.finish();
  const base = formatOf(bytes) === FORMAT_WITH_BASE ? readColumn(history, plain) : undefined;
  const start = base ? readBaseHeader(base) : { replicas: new Map(), roots: [] };
  const runs = readGraph(new ByteReader(readColumn(history)), start);
  const kinds = new ByteReader(readColumn(history));
  const positions = new ByteReader(readColumn(history));
  const contentUnits = history.integer(MAX_EVENTS);
  const content = decodeText(readColumn(history, plain), contentUnits);
  history.finish();
  const segments = align(runs, readOperations(kinds, positions, content), start);
  return { text: decodeText(plain, units), base, segments };
}

function readSection(reader: ByteReader): ByteReader {
  const section = reader.bytes(reader.integer());
  const checksum = reader.bytes(4).reduceRight((sum, byte) => sum * 256 + byte, 0);
  if (checksum !== crc32(section)) throw malformed('checksum mismatch');
  return new ByteReader(section);
}

/** A column is compressed unless its two lengths are equal. */
function readColumn(reader: ByteReader, dictionary: Uint8Array = EMPTY): Uint8Array {
  const size = reader.integer(3 * MAX_EVENTS);
  const stored = reader.bytes(reader.integer());
  return stored.length === size ? stored : decompress(stored, size, dictionary);
}

function decodeText(bytes: Uint8Array, units: number): string {
  const reader = new ByteReader(bytes);
  const text = reader.text(units);
  reader.finish();
  return text;
}

function readBaseHeader(base: Uint8Array): Start {
  const reader = new ByteReader(base);
  const entries = Array.from({ length: reader.integer(reader.remaining) }, () => ({
    replica: reader.integer(MAX_REPLICA),
    count: reader.integer(MAX_EVENTS),
    cursor: reader.integer(MAX_EVENTS),
  }));
  const last = entries[reader.integer()];
  if (last === undefined || last.count === 0) throw malformed('the base has no last event');
  return {
    replicas: new Map(entries.map((entry) => [entry.replica, entry])),
    roots: [{ replica: last.replica, sequence: last.count - 1 }],
  };
}

function readGraph(reader: ByteReader, { replicas, roots }: Start): EventRun[] {
  const length = reader.integer(reader.remaining);
  const ids = Array.from({ length }, () => reader.integer(MAX_REPLICA));
  const counts = new Map([...replicas].map(([replica, { count }]) => [replica, count]));
  const runs: EventRun[] = [];
  for (let start = 0; reader.remaining > 0;) {
    const replica = ids[reader.integer()];
    if (replica === undefined) throw malformed('an event has an unknown replica');
    const sequence = counts.get(replica) ?? 0;
    const count = reader.integer(MAX_EVENTS - Math.max(start, sequence));
    if (count === 0) throw malformed('a run of events is empty');
    const parents = Array.from({ length: reader.integer(reader.remaining) }, () =>
      idOf(runs, start - 1 - reader.integer(start - 1)),
    );
    runs.push({ replica, sequence, start, count, parents: parents.length > 0 ? parents : roots });
    counts.set(replica, sequence + count);
    start += count;
  }
  return runs;
}

/** The id of the event with the given index, by binary search. */
function idOf(runs: readonly EventRun[], event: number): EventId {
  const index = Math.max(0, countWhile(runs, ({ start }) => start <= event) - 1);
  const { replica, sequence, start } = runs[index] as EventRun;
  return { replica, sequence: sequence + event - start };
}

/** Each position is relative to the cursor after the previous operation, of whichever replica. */
function* readOperations(
  kinds: ByteReader,
  positions: ByteReader,
  content: string,
): Generator<Operation, undefined> {
  let cursor = 0;
  let used = 0;
  while (kinds.remaining > 0) {
    const header = kinds.integer(4 * MAX_EVENTS + 3);
    const [kind, count] = [header % 4, Math.floor(header / 4)];
    const position = cursor + positions.signed();
    if (kind > DELETE_BACKWARD || count === 0) throw malformed('invalid operation');
    const text = kind === INSERT ? content.slice(used, used + count) : '';
    if (kind === INSERT) used += count;
    if (used > content.length) throw malformed('inserted text is missing');
    const operation = { kind, position, count, text };
    cursor = cursorAfter(operation);
    yield operation;
  }
  positions.finish();
  if (used < content.length) throw malformed('inserted text is left over');
}

/** Splits both kinds of run at each other's boundaries. */
function* align(
  runs: readonly EventRun[],
  operations: Iterator<Operation, undefined>,
  { replicas }: Start,
): Generator<Segment> {
  const cursors = new Map([...replicas].map(([replica, { cursor }]) => [replica, cursor]));
  let operation = operations.next().value;
  for (const run of runs) {
    const { replica } = run;
    for (let done = 0; done < run.count;) {
      if (operation === undefined) throw malformed('there are more events than operations');
      const { kind, position } = operation;
      const limit = kind === INSERT ? MAX_EVENTS : MAX_SEGMENT_DELETIONS;
      const count = Math.min(operation.count, run.count - done, limit);
      const text = operation.text.slice(0, count);
      const offset = position - (cursors.get(replica) ?? 0) + (kind === DELETE_BACKWARD ? 1 : 0);
      const parents = done === 0 ? run.parents : undefined;
      yield { replica, sequence: run.sequence + done, kind, offset, count, text, parents };
      cursors.set(replica, cursorAfter({ kind, position, count, text }));
      operation = count === operation.count ? operations.next().value : skip(operation, count);
      done += count;
    }
  }
  if (operation !== undefined) throw malformed('there are more operations than events');
}

function cursorAfter({ kind, position, count }: Operation): number {
  if (kind === INSERT) return position + count;
  return kind === DELETE_FORWARD ? position : position - count + 1;
}

/** An operation without its first `events` events. */
function skip({ kind, position, count, text }: Operation, events: number): Operation {
  const step = kind === INSERT ? 1 : kind === DELETE_FORWARD ? 0 : -1;
  const rest = text.slice(events);
  return { kind, position: position + step * events, count: count - events, text: rest };
}
