/** Version vectors, which count the known changes of each replica, and their encoding. */
import {
  argument,
  bytes as bytesKind,
  integer,
  isMap,
  type Validator,
  validator,
} from '@ds/internal';
import { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { malformed } from '../errors.ts';
import type { ReplicaId } from '../state-based/crdt.ts';

/** A version vector: the number of known changes of each replica. */
export type VersionVector = ReadonlyMap<ReplicaId, number>;

/** Encodes a version vector as pairs of replica and count, for storing or sending it. */
export function encodeVersion(version: VersionVector): Uint8Array {
  for (const [replica, count] of argument('encodeVersion: the version', version, versionVector)) {
    argument('encodeVersion: a replica', replica, replicaId);
    argument('encodeVersion: a count', count, changeCount);
  }
  const writer = new ByteWriter();
  writeVersion(writer, version);
  return writer.take();
}

/** Decodes the result of {@link encodeVersion}. */
export function decodeVersion(bytes: Uint8Array): VersionVector {
  return readVersion(new ByteReader(argument('decodeVersion: the bytes', bytes, bytesKind)));
}

export function writeVersion(writer: ByteWriter, version: VersionVector): void {
  for (const [replica, count] of [...version].sort(([a], [b]) => a - b)) {
    writer.integer(replica);
    writer.integer(count);
  }
}

/** Reads the next `size` entries, or all remaining ones. */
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

/** Whether `version` includes a change that `other` lacks. */
export function exceeds(version: VersionVector, other: VersionVector): boolean {
  for (const [replica, count] of version) if (count > (other.get(replica) ?? 0)) return true;
  return false;
}

export const replicaId: Validator<ReplicaId> = /* @__PURE__ */ integer(0, 2 ** 32 - 1);
/** Checks only for a Map. The entries are validated when they are encoded. */
export const versionVector: Validator<VersionVector> = /* @__PURE__ */ validator(
  'a Map from replica id to change count, as version() returns',
  (value) => isMap(value),
);
/** Validates a number of changes. */
export const changeCount: Validator<number> = /* @__PURE__ */ integer(0);

/** Returns the number of events in a version. */
export function totalOf(counts: VersionVector): number {
  let total = 0;
  for (const count of counts.values()) total += count;
  return total;
}
