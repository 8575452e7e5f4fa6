/**
 * What the two backup formats share (docs/format.md): a magic string, frames that state the length
 * and CRC-32 of their payload, and a closing SHA-256.
 *
 * The checksums locate corruption. The digest also detects lost, repeated and reordered frames.
 */
import { createHash } from 'node:crypto';
import { crc32 } from '@ds/internal';

/** Begins a backup of the cluster's own state: state-format.ts. */
export const CLUSTER_MAGIC = 'DSCLUSBK';
/** Begins a backup of stores: backup/format.ts. */
export const STORES_MAGIC = 'DSSTORES';

/** The SHA-256 of the bytes that were written or read so far. */
export class RunningDigest {
  readonly #hash = createHash('sha256');

  /** Returns `bytes`. */
  add(bytes: Uint8Array): Uint8Array {
    this.#hash.update(bytes);
    return bytes;
  }

  value(): Buffer {
    return this.#hash.copy().digest();
  }
}

/** Returns a frame whose header has the payload's length and checksum from `lengthAt` on. */
export function encodeFrame(payload: Uint8Array, headerBytes: number, lengthAt = 0): Uint8Array {
  const frame = new Uint8Array(headerBytes + payload.length);
  const header = viewOf(frame);
  header.setUint32(lengthAt, payload.length);
  header.setUint32(lengthAt + 4, crc32(payload));
  frame.set(payload, headerBytes);
  return frame;
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
