/** The checksums that S3 clients send in `x-amz-checksum-*` headers and trailers. */
import { createHash } from 'node:crypto';
import { crc32 } from '@ds/storage/internal';
import { notImplemented } from './s3-error.ts';

export interface Checksum {
  update(bytes: Uint8Array): unknown;
  /** Big-endian. */
  digest(): Buffer;
}

export const CHECKSUM_PREFIX = 'x-amz-checksum-';

const ALGORITHMS: Readonly<Record<string, () => Checksum>> = {
  crc32() {
    let crc = 0;
    return {
      update: (bytes) => (crc = crc32(bytes, 0, bytes.length, crc)),
      digest: () => bigEndian(crc),
    };
  },
  crc32c: reflectedCrc(0, 0x82f63b78),
  crc64nvme: reflectedCrc(0x9a6c9329, 0xac4bc9b5),
  md5: () => createHash('md5'),
  sha1: () => createHash('sha1'),
  sha256: () => createHash('sha256'),
  sha512: () => createHash('sha512'),
};

export const ALGORITHM_NAMES: readonly string[] = Object.keys(ALGORITHMS);

/** Whether the header carries a checksum, and not a setting about checksums. */
export function isChecksumHeader(name: string): boolean {
  return /^x-amz-checksum-(?!(algorithm|mode|type)$)/.test(name);
}

export function algorithmOf(header: string): string {
  return header.slice(CHECKSUM_PREFIX.length);
}

export function isAlgorithm(name: unknown): boolean {
  return typeof name === 'string' && Object.hasOwn(ALGORITHMS, name);
}

/** The algorithm that a request asks the server to use, if the server has it. */
export function requestedAlgorithm(headers: ReadonlyMap<string, string>): string | undefined {
  const name = headers.get(`${CHECKSUM_PREFIX}algorithm`)?.toLowerCase();
  return isAlgorithm(name) ? name : undefined;
}

export function checksumFor(header: string): Checksum {
  const name = algorithmOf(header);
  if (!isChecksumHeader(header) || !isAlgorithm(name)) throw notImplemented(header);
  return ALGORITHMS[name]!();
}

/** Whether the header carries the checksum of an empty body. */
export function isChecksumOfNothing(header: string, value: string): boolean {
  return isChecksumHeader(header) && checksumFor(header).digest().toString('base64') === value;
}

/** A table-driven CRC over two 32-bit halves. With a high half of 0 it is a CRC-32. */
function reflectedCrc(polynomialHigh: number, polynomialLow: number): () => Checksum {
  let table: Int32Array | undefined;
  return () => {
    const remainders = (table ??= tableOf(polynomialHigh, polynomialLow));
    const state = Int32Array.of(polynomialHigh === 0 ? 0 : -1, -1);
    return {
      update(bytes) {
        let high = state[0]!;
        let low = state[1]!;
        for (let at = 0; at < bytes.length; at += 1) {
          const row = 2 * ((low ^ bytes[at]!) & 0xff);
          low = ((low >>> 8) | (high << 24)) ^ remainders[row + 1]!;
          high = (high >>> 8) ^ remainders[row]!;
        }
        state.set([high, low]);
      },
      digest: () =>
        polynomialHigh === 0 ? bigEndian(~state[1]!) : bigEndian(~state[0]!, ~state[1]!),
    };
  };
}

function tableOf(polynomialHigh: number, polynomialLow: number): Int32Array {
  const table = new Int32Array(512);
  for (let byte = 0; byte < 256; byte += 1) {
    let [high, low] = [0, byte];
    for (let bit = 0; bit < 8; bit += 1) {
      const mask = -(low & 1);
      low = ((low >>> 1) | (high << 31)) ^ (polynomialLow & mask);
      high = (high >>> 1) ^ (polynomialHigh & mask);
    }
    table.set([high, low], 2 * byte);
  }
  return table;
}

function bigEndian(...words: number[]): Buffer {
  const bytes = Buffer.alloc(4 * words.length);
  for (const [at, word] of words.entries()) bytes.writeUInt32BE(word >>> 0, 4 * at);
  return bytes;
}
