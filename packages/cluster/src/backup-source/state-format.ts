/**
 * Backup format: a state machine snapshot in checksummed frames (docs/format.md).
 *
 * Invariant: a reader that reaches the end without error has seen exactly the bytes written.
 * Cost: one frame in memory, whatever the size of the backup or of a corrupt length field.
 */

import { type Clock, sleep } from '@ds/clock';
import { crc32 } from '@ds/internal';
import type { LogPosition, MachineSnapshot } from '@ds/raft';
import type { CoordinationMachine } from '@ds/raft/coordination';
import type { File } from '@ds/storage';
import { ClusterError } from '../errors.ts';
import { CLUSTER_MAGIC, encodeFrame, RunningDigest, viewOf } from './framing.ts';

const MAGIC = new TextEncoder().encode(CLUSTER_MAGIC);
const VERSION = 1;
const HEADER_BYTES = 28;
const FRAME_HEADER_BYTES = 8;
const MAX_FRAME_BYTES = 2 ** 18;
const DIGEST_BYTES = 32;

export function* writeBackup(
  snapshot: Pick<MachineSnapshot, 'index' | 'term' | 'chunks'>,
): Generator<Uint8Array> {
  const digest = new RunningDigest();
  const header = new Uint8Array(HEADER_BYTES);
  header.set(MAGIC);
  viewOf(header).setUint32(8, VERSION);
  viewOf(header).setBigUint64(12, BigInt(snapshot.index));
  viewOf(header).setBigUint64(20, BigInt(snapshot.term));
  yield digest.add(header);
  for (const chunk of snapshot.chunks()) {
    for (let at = 0; at < chunk.length; at += MAX_FRAME_BYTES) {
      const payload = chunk.subarray(at, at + MAX_FRAME_BYTES);
      yield digest.add(encodeFrame(payload, FRAME_HEADER_BYTES));
    }
  }
  yield digest.add(encodeFrame(new Uint8Array(0), FRAME_HEADER_BYTES));
  yield new Uint8Array(digest.value());
}

/**
 * Yields the snapshot's chunks, and returns its position once the whole file is verified.
 * @throws {ClusterError} `CLUSTER_INVALID_BACKUP`
 */
export function* readBackup(file: File): Generator<Uint8Array, LogPosition> {
  const size = file.size();
  const digest = new RunningDigest();
  const invalid = (cause: string, remedy = 'restore another backup'): ClusterError =>
    new ClusterError('CLUSTER_INVALID_BACKUP', `'${file.path}' ${cause}: ${remedy}`);
  let at = 0;
  const take = (length: number): Uint8Array => {
    const bytes = new Uint8Array(length);
    if (file.read(at, bytes) < length) throw invalid(`is truncated after ${size} bytes`);
    at += length;
    return digest.add(bytes);
  };
  if (take(Math.min(size, MAGIC.length)).some((byte, i) => byte !== MAGIC[i])) {
    throw invalid('is not a cluster backup', 'pass a file that holds the bytes of backup()');
  }
  const header = viewOf(take(HEADER_BYTES - MAGIC.length));
  const version = header.getUint32(0);
  if (version !== VERSION) {
    throw invalid(
      `has backup format ${version}, but only format ${VERSION} is supported`,
      'restore it with the version of @ds/cluster that wrote it',
    );
  }
  for (;;) {
    const start = at;
    const frame = viewOf(take(FRAME_HEADER_BYTES));
    const length = frame.getUint32(0);
    const payload = length <= MAX_FRAME_BYTES ? take(length) : undefined;
    if (payload === undefined || crc32(payload) !== frame.getUint32(4)) {
      throw invalid(`is corrupt in the frame at byte ${start}`);
    }
    if (length === 0) break;
    yield payload;
  }
  const expected = digest.value();
  if (!expected.equals(take(DIGEST_BYTES))) throw invalid('is corrupt, its SHA-256 differs');
  if (at < size) throw invalid(`is corrupt, ${size - at} bytes follow its end`);
  return { index: Number(header.getBigUint64(4)), term: Number(header.getBigUint64(12)) };
}

/** Reads the whole file and returns the position of its snapshot. */
export function verifyBackup(file: File): LogPosition {
  const chunks = readBackup(file);
  for (;;) {
    const next = chunks.next();
    if (next.done) return next.value;
  }
}

/** Streams a backup of the machine's current state. */
export async function* streamState(
  machine: CoordinationMachine,
  clock: Clock,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const snapshot = machine.snapshot();
  try {
    yield* streamSnapshot(snapshot, clock, signal);
  } finally {
    snapshot.release();
  }
}

export async function* streamSnapshot(
  snapshot: MachineSnapshot,
  clock: Clock,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  for (const chunk of writeBackup(snapshot)) {
    yield chunk;
    // A consumer that never waits for I/O must not starve heartbeats.
    await sleep(clock, 0, signal);
  }
}
