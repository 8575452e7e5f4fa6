/** Version vectors in bytes: for each replica, how many of its changes are known. */
import { argument, bytes as bytesKind } from '@ds/internal';
import { ByteReader, ByteWriter } from '../bytes.ts';
import type { ReplicaId } from '../crdt.ts';
import { malformed } from '../errors.ts';
import { changeCount, replicaId, versionVector } from './kinds.ts';

export type VersionVector = ReadonlyMap<ReplicaId, number>;

export function encodeVersion(version: VersionVector): Uint8Array {
  for (const [replica, count] of argument('encodeVersion: the version', version, versionVector)) {
    argument('encodeVersion: a replica', replica, replicaId);
    argument('encodeVersion: a count', count, changeCount);
  }
  const writer = new ByteWriter();
  writeVersion(writer, version);
  return writer.take();
}

export function decodeVersion(bytes: Uint8Array): VersionVector {
  return readVersion(new ByteReader(argument('decodeVersion: the bytes', bytes, bytesKind)));
}

export function writeVersion(writer: ByteWriter, version: VersionVector): void {
  for (const [replica, count] of [...version].sort(([a], [b]) => a - b)) {
    writer.integer(replica);
    writer.integer(count);
  }
}

/** Reads the next `size` entries, or all that is left. */
export function readVersion(
  reader: ByteReader,
  size: number = Number.POSITIVE_INFINITY,
): VersionVector {
  const version = new Map<ReplicaId, number>();
  while (version.size < size && reader.remaining > 0) {
    const replica = reader.atMost(2 ** 32 - 1, 'a replica');
    if (version.has(replica)) throw malformed('duplicate replica');
    version.set(replica, reader.integer());
  }
  return version;
}

/** Whether `known` holds something that `other` lacks. */
export function exceeds(version: VersionVector, other: VersionVector): boolean {
  for (const [replica, count] of version) if (count > (other.get(replica) ?? 0)) return true;
  return false;
}
