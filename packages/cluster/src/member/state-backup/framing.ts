/**
 * What the two backup formats share (docs/format.md): a magic string, frames that state the length
 * and CRC-32 of their payload, and a closing SHA-256.
 *
 * The checksums locate corruption. The digest also detects lost, repeated and reordered frames.
 */
import { createHash } from 'node:crypto';
import { crc32 } from '@ds/internal';
import { ClusterError } from '../../errors.ts';

export type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Begins a backup of the cluster's own state: state-format.ts. */
export const CLUSTER_MAGIC = 'DSCLUSBK';
/** Begins a backup of stores: stores/backup-source/backup-format.ts. */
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

/** Reads exact lengths from chunks of any size, and hashes what it has returned. */
export class Input {
  offset = 0;
  readonly digest: RunningDigest = new RunningDigest();
  readonly #chunks: AsyncGenerator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array(0);

  constructor(source: Bytes) {
    this.#chunks = (async function* () {
      yield* source;
    })();
  }

  /** Returns fewer bytes only at the end. */
  async upTo(length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(length);
    let filled = 0;
    while (filled < length) {
      if (this.#rest.length === 0) {
        const next = await this.#chunks.next();
        if (next.done) break;
        if (!(next.value instanceof Uint8Array)) {
          throw new TypeError(`a backup must be read as bytes, got a ${typeof next.value}`);
        }
        this.#rest = next.value;
      }
      const part = this.#rest.subarray(0, length - filled);
      bytes.set(part, filled);
      filled += part.length;
      this.#rest = this.#rest.subarray(part.length);
    }
    this.offset += filled;
    return this.digest.add(bytes.subarray(0, filled));
  }

  async take(length: number): Promise<Uint8Array> {
    const bytes = await this.upTo(length);
    if (bytes.length < length) throw invalid(`is truncated after ${this.offset} bytes`);
    return bytes;
  }

  /** Yields the bytes that have not been read, without hashing them. */
  async *rest(): AsyncGenerator<Uint8Array> {
    if (this.#rest.length > 0) yield this.#rest;
    yield* this.#chunks;
  }

  async close(): Promise<void> {
    await this.#chunks.return(undefined);
  }
}

export function invalid(
  problem: string,
  remedy = 'use another backup',
  cause?: unknown,
): ClusterError {
  return new ClusterError('CLUSTER_INVALID_BACKUP', `the backup ${problem}: ${remedy}`, { cause });
}
