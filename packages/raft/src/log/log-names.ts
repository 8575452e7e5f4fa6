/**
 * What the files of a log are called. Each name carries the log's identity, a number drawn when the
 * log was made: what a crash has left of a file whose header was never whole is still known to be
 * this log's, and nobody else's is ever touched.
 *
 * The names avoid endings that tools for logs, backups or version control ignore.
 */
import type { FileSystem } from '@ds/storage';

export const LOCK_NAME = 'raft-lock';

/** Where a log lies, and which it is. */
export interface LogLocation {
  readonly directory: string;
  readonly logId: number;
}

const SEGMENT = /^raft-log-([0-9a-z]{1,10})-(\d{16})$/;
const SNAPSHOT = /^raft-snapshot-([0-9a-z]{1,10})$/;

export function segmentPath({ directory, logId }: LogLocation, sequence: number): string {
  return `${directory}/raft-log-${logId.toString(36)}-${String(sequence).padStart(16, '0')}`;
}

/** A whole snapshot that waits to be restored. */
export function snapshotPath({ directory, logId }: LogLocation): string {
  return `${directory}/raft-snapshot-${logId.toString(36)}`;
}

/** The sequences of the log's segments, ascending. */
export function segmentsOf(fileSystem: FileSystem, { directory, logId }: LogLocation): number[] {
  const own = logId.toString(36);
  return fileSystem.list(directory).flatMap((name) => {
    const [, id, sequence] = SEGMENT.exec(name) ?? [];
    return id === own ? [Number(sequence)] : [];
  });
}

export const isSnapshotName = (name: string): boolean => SNAPSHOT.test(name);

/** Whether a file is named as a segment is, or a snapshot. */
export const isLogName = (name: string): boolean => SEGMENT.test(name) || SNAPSHOT.test(name);

const DRAFT_ENDING = '-part';

/** Where a file grows until it is whole. */
export const draftOf = (path: string): string => `${path}${DRAFT_ENDING}`;

export const isDraftName = (name: string): boolean =>
  name.endsWith(DRAFT_ENDING) && isLogName(name.slice(0, -DRAFT_ENDING.length));

/** The identities of the logs that have segments in `directory`. */
export function logIdsIn(fileSystem: FileSystem, directory: string): number[] {
  const ids = fileSystem.list(directory).flatMap((name) => SEGMENT.exec(name)?.[1] ?? []);
  return [...new Set(ids)].map((id) => Number.parseInt(id, 36));
}
