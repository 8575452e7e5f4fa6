/**
 * The 32-byte header of the logs, manifests and tables of format 1 (little-endian).
 *
 * ```
 *  0  8 bytes  magic            16  u64  first sequence number
 *  8  u32      format version   24  u32  flags
 * 12  u32      file number      28  u32  CRC-32 of bytes 0 to 27
 * ```
 */
import { crc32, getU32, getU64 } from '@ds/storage/internal';

export const HEADER_BYTES = 32;

/** Whether `bytes` start with the ASCII text `magic`. */
export function hasMagic(bytes: Uint8Array, magic: string): boolean {
  return [...magic].every((character, index) => bytes[index] === character.charCodeAt(0));
}

/** Whether `bytes` start with `magic` and declare format version 1. */
export function isVersionOne(bytes: Uint8Array, magic: string): boolean {
  return bytes.length >= 12 && hasMagic(bytes, magic) && getU32(bytes, 8) === 1;
}

/** The header's first sequence number; `undefined` unless it is a valid header of this file. */
export function readHeader(bytes: Uint8Array, magic: string, number: number): number | undefined {
  const isValid =
    bytes.length >= HEADER_BYTES &&
    isVersionOne(bytes, magic) &&
    getU32(bytes, 12) === number &&
    getU32(bytes, 28) === crc32(bytes, 0, 28);
  return isValid ? getU64(bytes, 16) : undefined;
}

/** A file number as it appears in file names. */
export function padded(number: number): string {
  return String(number).padStart(6, '0');
}
