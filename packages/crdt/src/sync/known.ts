/** Version vectors in bytes: for each replica, how many of its changes are known. */
import { argument, bytes as bytesKind } from '@ds/internal';
import { ByteReader, ByteWriter } from '../bytes.ts';
import type { ReplicaId } from '../crdt.ts';
import { malformed } from '../errors.ts';
import { changeCount, knownMap, replicaId } from './kinds.ts';

export type Known = ReadonlyMap<ReplicaId, number>;

export function encodeKnown(known: Known): Uint8Array {
  for (const [replica, count] of argument('encodeKnown: what is known', known, knownMap)) {
    argument('encodeKnown: a replica', replica, replicaId);
    argument('encodeKnown: a count', count, changeCount);
  }
  const writer = new ByteWriter();
  writeKnown(writer, known);
  return writer.take();
}

export function decodeKnown(bytes: Uint8Array): Known {
  return readKnown(new ByteReader(argument('decodeKnown: what to decode', bytes, bytesKind)));
}

export function writeKnown(writer: ByteWriter, known: Known): void {
  for (const [replica, count] of [...known].sort(([a], [b]) => a - b)) {
    writer.integer(replica);
    writer.integer(count);
  }
}

/** Reads the next `size` entries, or all that is left. */
export function readKnown(reader: ByteReader, size: number = Number.POSITIVE_INFINITY): Known {
  const known = new Map<ReplicaId, number>();
  while (known.size < size && reader.remaining > 0) {
    const replica = reader.atMost(2 ** 32 - 1, 'a replica');
    if (known.has(replica)) throw malformed('a replica twice');
    known.set(replica, reader.integer());
  }
  return known;
}

/** Whether `known` holds something that `other` lacks. */
export function exceeds(known: Known, other: Known): boolean {
  for (const [replica, count] of known) if (count > (other.get(replica) ?? 0)) return true;
  return false;
}
