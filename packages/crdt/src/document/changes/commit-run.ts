/**
 * Applies a run of commits, each of which depends only on the previous one by the same author, as if
 * it were one commit. Such commits cannot conflict, wait or be late, so they need no checks beyond
 * decoding. Consecutive keystrokes become one operation.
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

/** Bounds the decoded operations that are held at a time. */
const MAX_BYTES = 2 ** 12;
/** An editor rereads its whole field after merged deletions, so small updates keep them apart. */
const LARGE_UPDATE = 2 ** 10;

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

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
  const frames = update.subarray(from, from + MAX_BYTES);
  // Each event takes at least a byte.
  if (Math.max(start, sequence) + frames.length > MAX_EVENTS) return 0;
  const reader = new ByteReader(frames);
  const names = { graph: commits.names, replica, sequence, start };
  const source = new OperationReader(reader, commits.fieldsOf(replica), names);
  const operations: Mutable<Operation>[] = [];
  const parts: number[] = [];
  let at = 0;
  let event = start;
  for (let read = readCommit(reader, source); read; read = readCommit(reader, source)) {
    commits.note(event, at);
    at = frames.length - reader.remaining;
    event = source.end;
    for (const operation of read) {
      const last = operations.at(-1);
      if (last && merge(last, operation, update.length > LARGE_UPDATE))
        (parts[parts.length - 1] as number) += 1;
      else {
        operations.push(operation);
        parts.push(1);
      }
    }
    const last = operations.at(-1) as Mutable<Operation>;
    if (last.kind === TYPE && isKeystroke(frames, at)) {
      const typed = readKeystrokes(commits, frames, at, event);
      last.value += typed;
      (parts[parts.length - 1] as number) += typed.length;
      event += typed.length;
      at += reader.bytes(KEYSTROKE * typed.length).length;
    }
    source.restart(event);
  }
  if (at === 0) return 0;
  commits.append(replica, event - start, [start - 1]);
  commits.keepFrames(frames.subarray(0, at));
  operations.forEach((operation, nth) => void state.apply(operation, parts[nth]));
  return at;
}

/** Decodes the next commit, if it belongs to the run. */
function readCommit(reader: ByteReader, source: OperationReader): Operation[] | undefined {
  if (reader.remaining < 3) return undefined;
  try {
    const head = reader.integer();
    const rest = reader.remaining - Math.floor(head / 4);
    if (head % 4 !== CONTINUES || rest < 0 || reader.byte() !== 0) return undefined;
    const operations = [source.read()];
    while (reader.remaining > rest) operations.push(source.read());
    // What these two kinds refer to depends on where their commit starts.
    if (operations.some(({ kind }) => kind === KEEP || kind === REVERT)) return undefined;
    return reader.remaining === rest && !source.missing ? operations : undefined;
  } catch {
    return undefined;
  }
}

/** Extends `last` by `next`, if that types on or deletes on. */
function merge(last: Mutable<Operation>, next: Operation, mergesDeletions: boolean): boolean {
  if (last.kind !== next.kind) return false;
  if (next.kind === TYPE && next.parent === next.event - 1 && !next.isBefore) {
    last.value += next.value as string;
    return true;
  }
  if (next.kind !== ERASE || !mergesDeletions || last.ranges.length * next.ranges.length !== 1)
    return false;
  const range = last.ranges[0] as Mutable<EventRange>;
  const { start, end } = next.ranges[0] as EventRange;
  if (end === range.start) range.start = start;
  else if (start === range.end) range.end = end;
  else return false;
  return true;
}

/** The length of the frame of a commit that types one ASCII character after the previous event. */
const KEYSTROKE = 6;

function isKeystroke(frames: Uint8Array, at: number): boolean {
  return (
    at + KEYSTROKE <= frames.length &&
    frames[at] === 4 * (KEYSTROKE - 1) + CONTINUES &&
    frames[at + 1] === 0 &&
    frames[at + 2] === TYPE &&
    frames[at + 3] === 2 &&
    frames[at + 4] === 1 &&
    (frames[at + 5] as number) < 0x80
  );
}

function readKeystrokes(commits: Commits, frames: Uint8Array, from: number, event: number): string {
  const codes: number[] = [];
  for (let at = from; isKeystroke(frames, at); at += KEYSTROKE) {
    commits.note(event + codes.length, at);
    codes.push(frames[at + 5] as number);
  }
  return String.fromCharCode(...codes);
}
