/**
 * Renders a log directory as text: each file's contents, and where it ends or is corrupt.
 *
 * Read-only, takes no lock, and validates all input. Next to a running node it may see a partially
 * written record.
 */
import type { FileSystem } from '@ds/storage';
import { readWholeFile } from '@ds/storage/engine';
import type { Configuration } from '../members/configuration.ts';
import type { LogEntry } from './entry.ts';
import { isLogName, isSnapshotName } from './log-names.ts';
import {
  decodeRecord,
  decodeSegmentHeader,
  decodeSnapshotHeader,
  HEADER_BYTES,
  identityIn,
  recordEnd,
  type SegmentRecord,
} from './segment-format.ts';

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
  for (const name of files.filter(isSnapshotName)) {
    yield inspectSnapshot(`${directory}/${name}`, fileSystem);
  }
}

function inspectSnapshot(path: string, fileSystem: FileSystem): string {
  const bytes = readWholeFile(fileSystem, path);
  const identity = identityIn(bytes);
  const position = identity && decodeSnapshotHeader(bytes, identity, path);
  if (position === undefined) return `${path}: its header is damaged`;
  const { index, term } = position;
  return `${path}: a snapshot up to entry ${index} of term ${term} that waits to be restored`;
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
