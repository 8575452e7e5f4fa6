/**
 * CRC-32, the checksum of every storage file format. It uses the polynomial of zlib and PNG, so
 * common tools can verify the files and a native implementation can handle long ranges: see
 * {@link useHostCrc32}.
 */
import { crc32 as portableCrc32 } from '@ds/internal';

/** From this length on the call of a host's function costs less than the loop, in bytes. */
const HOST_WORTH_BYTES = 128;

/** A CRC-32 of this polynomial; `seed` continues an earlier one. */
export type Crc32 = (bytes: Uint8Array, seed: number) => number;

let host: Crc32 | undefined;

/**
 * From now on, {@link crc32} uses the host's own CRC-32 for long ranges, for all callers. The
 * results are the same, only faster.
 * @throws {RangeError} when it computes something else
 */
export function useHostCrc32(own: Crc32): void {
  const probe = Uint8Array.from({ length: 300 }, (_, i) => i * 7);
  if (own(probe, 5) !== portableCrc32(probe, 0, probe.length, 5)) {
    throw new RangeError('the host computes another checksum');
  }
  host = own;
}

/** The CRC-32 of `bytes[start, end)`, as an unsigned number; `seed` continues an earlier one. */
export function crc32(bytes: Uint8Array, start = 0, end: number = bytes.length, seed = 0): number {
  return host !== undefined && end - start >= HOST_WORTH_BYTES
    ? host(bytes.subarray(start, end), seed)
    : portableCrc32(bytes, start, end, seed);
}
