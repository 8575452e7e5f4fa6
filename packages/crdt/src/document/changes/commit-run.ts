/**
 * Applies a *run* of commits as if it were one commit. In a run, each commit depends only on the
 * previous one by the same author, as when somebody types alone. Such commits cannot conflict, wait or
 * be late, so they need no checks beyond decoding.
 *
 * 1. Decode the commits, and merge consecutive keystrokes into one operation.
 * 2. Add their events to the graph, and copy their bytes to the log in one piece.
 * 3. Apply the merged operations.
 *
 * Invariant: the log and the state are the same as if the commits had been applied one by one. The
 * run ends before any commit that is in doubt, and the caller then accepts or rejects that one.
 */
import { ByteReader } from '../../encoding/bytes.ts';
import type { EventRange } from '../../text/event-graph.ts';
import { MAX_EVENTS } from '../../text/update.ts';
import { CONTINUES, type Commits } from '../history/commits.ts';
import {
  ERASE,
  KEEP,
  type Operation,
  OperationReader,
  REVERT,
  TYPE,
} from '../history/operation.ts';
import type { State } from '../state/state.ts';

/** A longer run is applied in pieces, which bounds the decoded operations that are held at a time. */
const MAX_RUN_BYTES = 2 ** 12;
/** An editor rereads its whole field after merged deletions, so smaller updates keep them apart. */
const LARGE_UPDATE_BYTES = 2 ** 10;
/** The frame of a commit that types one ASCII character after the previous event. */
const KEYSTROKE_BYTES = 6;

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/** An operation that stands for `parts` consecutive ones. */
interface Merged {
  readonly operation: Mutable<Operation>;
  parts: number;
}

/** Applies the run that starts at byte `from` of `update`. Returns its length in bytes. */
export function applyRun(
  commits: Commits,
  state: State,
  replica: number,
  update: Uint8Array,
  from: number,
): number {
  const start = commits.graph.length;
  const sequence = commits.graph.count(replica);
  const frames = update.subarray(from, from + MAX_RUN_BYTES);
  // Each event takes at least a byte.
  if (Math.max(start, sequence) + frames.length > MAX_EVENTS) return 0;

  const reader = new ByteReader(frames);
  const names = { graph: commits.names, replica, sequence, start };
  const source = new OperationReader(reader, commits.fieldsOf(replica), names);
  const mergesDeletions = update.length > LARGE_UPDATE_BYTES;
  const merged: Merged[] = [];
  let last: Merged | undefined;
  let offset = 0;
  let event = start;
  for (;;) {
    const operations = readCommit(reader, source);
    if (operations === undefined) break;
    commits.addToIndex(event, offset);
    offset = frames.length - reader.remaining;
    event = source.end;

    for (const operation of operations) {
      if (last && extend(last.operation, operation, mergesDeletions)) last.parts += 1;
      else merged.push((last = { operation, parts: 1 }));
    }

    // Most commits of a text are plain keystrokes, which are recognized without decoding.
    if (last?.operation.kind === TYPE) {
      const typed = readKeystrokes(commits, frames, offset, event);
      last.operation.value += typed;
      last.parts += typed.length;
      event += typed.length;
      offset += reader.bytes(KEYSTROKE_BYTES * typed.length).length;
    }
    source.restart(event);
  }
  if (offset === 0) return 0;

  commits.append(replica, event - start, [start - 1]);
  commits.keepFrames(frames.subarray(0, offset));
  merged.forEach(({ operation, parts }) => void state.apply(operation, parts));
  return offset;
}

/** Decodes the next commit, if it belongs to the run. */
function readCommit(reader: ByteReader, source: OperationReader): Operation[] | undefined {
  if (reader.remaining < 3) return undefined;
  try {
    const frame = reader.integer();
    const bytesAfter = reader.remaining - Math.floor(frame / 4);
    // The header 0 says that the commit has no other parents and no new fields.
    if (frame % 4 !== CONTINUES || bytesAfter < 0 || reader.byte() !== 0) return undefined;

    const operations = [source.read()];
    while (reader.remaining > bytesAfter) operations.push(source.read());
    // What these two kinds refer to depends on where their commit starts.
    if (operations.some(({ kind }) => kind === KEEP || kind === REVERT)) return undefined;
    return reader.remaining === bytesAfter && !source.missing ? operations : undefined;
  } catch {
    // The caller decodes this commit again, and throws once the valid prefix has been applied.
    return undefined;
  }
}

/** Merges `next` into `last` if it types or deletes directly beside it. Returns whether it did. */
function extend(last: Mutable<Operation>, next: Operation, mergesDeletions: boolean): boolean {
  if (last.kind !== next.kind) return false;
  if (next.kind === TYPE && next.parent === next.event - 1 && !next.isBefore) {
    last.value += next.value as string;
    return true;
  }

  if (next.kind !== ERASE || !mergesDeletions) return false;
  if (last.ranges.length !== 1 || next.ranges.length !== 1) return false;
  const range = last.ranges[0] as Mutable<EventRange>;
  const { start, end } = next.ranges[0] as EventRange;
  if (end === range.start) range.start = start;
  else if (start === range.end) range.end = end;
  else return false;
  return true;
}

/** Indexes the keystrokes from byte `from` on, the first of which is `event`. Returns their text. */
function readKeystrokes(commits: Commits, frames: Uint8Array, from: number, event: number): string {
  const codes: number[] = [];
  for (let offset = from; isKeystroke(frames, offset); offset += KEYSTROKE_BYTES) {
    commits.addToIndex(event + codes.length, offset);
    codes.push(frames[offset + 5] as number);
  }
  return String.fromCharCode(...codes);
}

function isKeystroke(frames: Uint8Array, offset: number): boolean {
  return (
    offset + KEYSTROKE_BYTES <= frames.length &&
    frames[offset] === 4 * (KEYSTROKE_BYTES - 1) + CONTINUES &&
    frames[offset + 1] === 0 && // an empty header
    frames[offset + 2] === TYPE &&
    frames[offset + 3] === 2 && // its parent is the previous event
    frames[offset + 4] === 1 && // one character
    (frames[offset + 5] as number) < 0x80
  );
}
