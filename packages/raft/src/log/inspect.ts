/**
 * Renders a log directory as text: each file's contents, and where it ends or is corrupt.
 *
 * A line that starts with `!` gives a reason why a node could not use the directory. A torn write is
 * none, because recovery truncates it.
 *
 * Read-only, takes no lock, and validates all input. Next to a running node it may see a partially
 * written record.
 */
import type { FileSystem } from '@ds/storage';
import { readFirstBytes, readWholeFile } from '@ds/storage/internal';
import type { Configuration } from '../configuration/configuration.ts';
import { RaftError } from '../errors.ts';
import type { LogEntry } from './entry.ts';
import { isLogName, isSnapshotName } from './log-names.ts';
import { corrupt, scanSegments } from './log-recovery.ts';
import { findLogId, rejectVersion1 } from './open-log.ts';
import {
  decodeRecord,
  decodeSegmentHeader,
  decodeSnapshotHeader,
  HEADER_BYTES,
  identityIn,
  recordEnd,
  type SegmentRecord,
} from './segment-format.ts';
import { readChunks } from './staged-snapshot.ts';

export interface InspectOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  /** Print every record instead of record counts. @default false */
  readonly entries?: boolean;
}

/** Yields lines. @throws the file system's error if the directory cannot be read */
export function* inspect({
  fileSystem,
  directory,
  entries = false,
}: InspectOptions): Generator<string> {
  const names = fileSystem.list(directory).sort();
  const files = names.filter(isLogName);
  const segments = files.filter((name) => !isSnapshotName(name));
  yield `${directory}: ${segments.length} segments`;
  for (const name of segments) {
    const path = `${directory}/${name}`;
    yield* inspectSegment(path, readWholeFile(fileSystem, path), entries);
  }
  yield* failureOf(() => checkLog(fileSystem, directory, segments[0]));
  for (const name of files.filter(isSnapshotName)) {
    yield* inspectSnapshot(`${directory}/${name}`, fileSystem);
  }
}

function* failureOf(check: () => void): Generator<string> {
  try {
    check();
  } catch (error) {
    if (!(error instanceof RaftError)) throw error;
    yield `  ! ${error.code}: ${error.message}`;
  }
}

/** Runs the checks of recovery, which can tell corruption from a torn write. */
function checkLog(fileSystem: FileSystem, directory: string, firstName: string | undefined): void {
  if (firstName === undefined) {
    rejectVersion1(fileSystem, directory);
    const text = `${directory} holds no Raft log; that of a member is in its subdirectory log`;
    throw new RaftError('RAFT_FORMAT', text, { path: directory });
  }
  const logId = findLogId(fileSystem, directory)!;
  const path = `${directory}/${firstName}`;
  const identity = identityIn(readFirstBytes(fileSystem, path, HEADER_BYTES));
  if (identity === undefined) throw corrupt(path, 0, 'its header is invalid');
  scanSegments({ fileSystem, directory, identity: { ...identity, logId } });
}

function* inspectSnapshot(path: string, fileSystem: FileSystem): Generator<string> {
  const bytes = readFirstBytes(fileSystem, path, HEADER_BYTES);
  const identity = identityIn(bytes);
  const position = identity && decodeSnapshotHeader(bytes, identity, path);
  if (position !== undefined) {
    const { index, term } = position;
    yield `${path}: a snapshot up to entry ${index} of term ${term} that waits to be restored`;
  }
  yield* failureOf(() => {
    if (position === undefined) throw corrupt(path, 0, 'its header is invalid');
    // Reading a chunk verifies its checksum.
    for (const _ of readChunks(fileSystem, path));
  });
}

function* inspectSegment(path: string, bytes: Uint8Array, every: boolean): Generator<string> {
  const identity = identityIn(bytes);
  const header = identity && decodeSegmentHeader(bytes, identity, path);
  if (identity === undefined || header === undefined) {
    yield `${path}: its header is damaged, or was never whole`;
    return;
  }

  const { base, last, hardState, start } = header;
  yield `${path}: node '${identity.self}' of cluster '${identity.clusterId}'`;
  yield `  created with entries ${base.index + 1} to ${last.index}, term ${hardState.term}, voted for ${hardState.votedFor ?? 'no candidate'}`;

  const counts = new Map<string, number>();
  let at = HEADER_BYTES;
  for (;;) {
    const position = start + at - HEADER_BYTES;
    const end = recordEnd(bytes, at, position);
    if (end === 0) break;
    const text = describe(decodeRecord(bytes, at));
    const kind = text.split(' ', 1)[0]!;
    counts.set(kind, (counts.get(kind) ?? 0) + 1);
    if (every) yield `  ${String(position).padStart(10)}  ${text}`;
    at = end;
  }

  const sums = [...counts].map(([kind, count]) => `${count} x ${kind}`).join(', ');
  const isBlank = bytes.subarray(at).every((byte) => byte === 0);
  yield `  ${sums || 'no records'}; ${at} of ${bytes.length} bytes`;
  if (!isBlank) yield `  what follows byte ${at} is no record: a torn write, or damage`;
}

function describe(record: SegmentRecord | undefined): string {
  if (record === undefined) return 'unknown';
  switch (record.kind) {
    case 'entry':
      return `entry ${entryText(record.entry)}`;
    case 'hard-state': {
      const { term, votedFor } = record.hardState;
      return `hard-state term ${term}, voted for ${votedFor ?? 'no candidate'}`;
    }
    case 'synced':
      return `synced before ${record.before}`;
    default: {
      const { index, term, configuration } = record.base;
      return `${record.kind} at entry ${index} of term ${term}, ${membersText(configuration)}`;
    }
  }
}

function entryText({ index, term, kind, command, tag }: LogEntry): string {
  const session = tag === undefined ? '' : `, session ${tag.session} sequence ${tag.sequence}`;
  return `${index} of term ${term}: ${kind}, ${command.length} bytes${session}`;
}

function membersText({ voters, outgoing, learners }: Configuration): string {
  const old = outgoing.length > 0 ? ` and ${outgoing.join(' ')}` : '';
  const others = learners.length > 0 ? `, learners ${learners.join(' ')}` : '';
  return `voters ${voters.join(' ')}${old}${others}`;
}
