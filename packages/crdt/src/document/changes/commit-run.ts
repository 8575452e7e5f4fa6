/**
 * Applies a *run* of commits as if it were one commit. In a run, each commit depends only on the
 * previous one by the same author, as when somebody types alone. Such commits cannot conflict, wait or
 * be late, so they need no checks beyond decoding.
 *
 * 1. Decode the commits, and merge consecutive keystrokes into one operation (keystrokes.ts).
 * 2. Add their events to the graph, and apply the merged operations.
 * 3. Copy their bytes to the log in one piece.
 *
 * Invariant: the log and the state are the same as if the commits had been applied one by one. The
 * run ends before any commit that is in doubt, and the caller then accepts or rejects that one.
 */
import { ByteReader } from '../../encoding/bytes.ts';
import type { EventRange } from '../../text/event-graph.ts';
import { MAX_EVENTS } from '../../text/update.ts';
import { CONTINUES } from '../history/commit-log.ts';
import type { Commits } from '../history/commits.ts';
import { type FramePosition, skipDeletions, skipTyping } from '../history/keystrokes.ts';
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
const MAX_MERGED = 256;
/** A longer commit is left to the caller, so that it is never decoded twice. */
const MAX_COMMIT_BYTES = 2 ** 12;
/** An editor rereads its whole field after merged deletions, so smaller updates keep them apart. */
const LARGE_UPDATE_BYTES = 2 ** 10;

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
  const frames = update.subarray(from);
  // Each event takes at least a byte.
  if (Math.max(start, sequence) + frames.length > MAX_EVENTS) return 0;

  const reader = new ByteReader(frames);
  const names = { graph: commits.names, replica, sequence, start };
  const source = new OperationReader(reader, commits.fieldsOf(replica), names);
  const mergesDeletions = update.length > LARGE_UPDATE_BYTES;
  const merged: Merged[] = [];
  const next: FramePosition = { offset: 0, event: start };
  const applyMerged = (): void => {
    const { length } = commits.graph;
    commits.append(replica, next.event - length, [length - 1]);
    for (const { operation, parts } of merged.splice(0)) state.apply(operation, parts);
  };

  for (;;) {
    const operations = readCommit(reader, source);
    if (operations === undefined) break;
    if (merged.length >= MAX_MERGED) applyMerged();
    commits.addToIndex(next.event, next.offset);

    // A commit has at least one operation, so `last` is defined after this loop.
    let last = merged.at(-1) as Merged;
    for (const operation of operations) {
      if (last && extend(last.operation, operation, mergesDeletions)) last.parts += 1;
      else merged.push((last = { operation, parts: 1 }));
    }

    // A streak of keystrokes may follow, which extends the last operation.
    const offset = (next.offset = frames.length - reader.remaining);
    const event = (next.event = source.end);
    const { kind, ranges } = last.operation;
    if (kind === TYPE) last.operation.value += skipTyping(frames, next);
    else if (kind === ERASE && mergesDeletions && ranges.length === 1) {
      skipDeletions(frames, next, names, ranges[0] as EventRange);
    }
    if (next.event > event) {
      commits.addToIndex(event, offset, next.event - event);
      last.parts += next.event - event;
      reader.bytes(next.offset - offset);
    }
    source.restart(next.event);
  }
  if (next.offset === 0) return 0;

  // The frames can come last, because only a revert reads the log, and a run has none.
  applyMerged();
  commits.keepFrames(frames.subarray(0, next.offset));
  return next.offset;
}

/** Decodes the next commit, if it belongs to the run. */
function readCommit(reader: ByteReader, source: OperationReader): Operation[] | undefined {
  if (reader.remaining < 3) return undefined;
  try {
    const frame = reader.integer();
    const bytesAfter = reader.remaining - Math.floor(frame / 4);
    if (frame > 4 * MAX_COMMIT_BYTES) return undefined;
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
