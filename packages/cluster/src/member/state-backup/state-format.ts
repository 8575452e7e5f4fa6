/**
 * Backup format: a state machine snapshot in checksummed frames (docs/format.md).
 *
 * Invariant: a reader that reaches the end without error has seen exactly the bytes written.
 * Cost: one frame in memory, whatever the size of the backup or of a corrupt length field.
 */

import { sleep } from '@ds/clock';
import { crc32 } from '@ds/internal';
import type { KvStateMachineSnapshot, LogPosition, MachineSnapshot } from '@ds/raft';
import { groupNamedIn } from '@ds/raft/internal';
import { ClusterError } from '../../errors.ts';
import type { CoreParts } from '../consensus/open-core.ts';
import { type Bytes, CLUSTER_MAGIC, encodeFrame, Input, RunningDigest, viewOf } from './framing.ts';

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
 * Yields the snapshot's chunks, and returns its position once all bytes are verified.
 * @param path names the backup in errors
 * @throws {ClusterError} `CLUSTER_INVALID_BACKUP`
 */
export async function* readBackup(
  source: Bytes,
  path: string,
): AsyncGenerator<Uint8Array, LogPosition> {
  const input = new Input(source);
  const invalid = (cause: string, remedy = 'restore another backup'): ClusterError =>
    new ClusterError('CLUSTER_INVALID_BACKUP', `'${path}' ${cause}: ${remedy}`);
  const take = async (length: number): Promise<Uint8Array> => {
    const bytes = await input.upTo(length);
    if (bytes.length < length) throw invalid(`is truncated after ${input.offset} bytes`);
    return bytes;
  };
  try {
    if ((await input.upTo(MAGIC.length)).some((byte, i) => byte !== MAGIC[i])) {
      throw invalid('is not a cluster backup', "pass a file of 'ds-cluster backup' or backup()");
    }
    const header = viewOf(await take(HEADER_BYTES - MAGIC.length));
    const version = header.getUint32(0);
    if (version !== VERSION) {
      throw invalid(
        `has backup format ${version}, but only format ${VERSION} is supported`,
        'restore it with the version of @ds/cluster that wrote it',
      );
    }
    for (;;) {
      const start = input.offset;
      const frame = viewOf(await take(FRAME_HEADER_BYTES));
      const length = frame.getUint32(0);
      const payload = length <= MAX_FRAME_BYTES ? await take(length) : undefined;
      if (payload === undefined || crc32(payload) !== frame.getUint32(4)) {
        throw invalid(`is corrupt in the frame at byte ${start}`);
      }
      if (length === 0) break;
      yield payload;
    }
    const expected = input.digest.value();
    const digest = await take(DIGEST_BYTES);
    if (!expected.equals(digest)) throw invalid('is corrupt, its SHA-256 differs');
    let extra = 0;
    for await (const chunk of input.rest()) extra += chunk.length;
    if (extra > 0) throw invalid(`is corrupt, ${extra} bytes follow its end`);
    return { index: Number(header.getBigUint64(4)), term: Number(header.getBigUint64(12)) };
  } finally {
    await input.close();
  }
}

export interface VerifiedBackup extends LogPosition {
  /** The id of the Raft group that was backed up. Older backups do not name it. */
  readonly group: number | undefined;
}

/** Reads all bytes, and describes their snapshot. */
export async function verifyBackup(source: Bytes, path: string): Promise<VerifiedBackup> {
  const chunks = readBackup(source, path);
  let next = await chunks.next();
  const group = next.done ? undefined : groupNamedIn(next.value);
  while (!next.done) next = await chunks.next();
  return { ...next.value, group };
}

type BackupSource = Pick<CoreParts, 'node' | 'machine' | 'clock'>;

/** Streams a backup of the machine's current state. */
export async function* streamState(
  source: BackupSource,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const snapshot = source.machine.snapshot();
  try {
    yield* streamSnapshot(snapshot, source, signal);
  } finally {
    snapshot.release();
  }
}

export async function* streamSnapshot(
  snapshot: KvStateMachineSnapshot,
  { node, clock }: BackupSource,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const { index, term } = snapshot;
  const { group } = node.status().configuration;
  for (const chunk of writeBackup({ index, term, chunks: () => snapshot.chunks(group) })) {
    yield chunk;
    // A consumer that never waits for I/O must not starve heartbeats.
    await sleep(clock, 0, signal);
  }
}
