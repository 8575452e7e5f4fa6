/**
 * Reads the record framing of format 1, shared by write-ahead logs and manifests.
 *
 * ```
 *  0  u32  CRC-32 of bytes 4 to 31, seeded with the record's file offset
 *  4  u32  CRC-32 of the payload     16  u64  first sequence number in the payload
 *  8  u32  payload length            24  u64  highest sequence number synced at the time
 * 12  u32  file number
 * ```
 * The first invalid record ends the log. That is a torn write, unless a later record shows that the
 * missing sequence numbers had been synced: then it is corruption.
 */
import { crc32, getU32, getU64 } from '@ds/storage/internal';
import { HEADER_BYTES } from './file-header.ts';

const RECORD_HEADER_BYTES = 32;

/**
 * Passes the payloads with consecutive sequence numbers from `firstSequence` on to `onPayload`,
 * which returns how many numbers each one uses. Returns the first number that was not found.
 */
export function readRecords(
  bytes: Uint8Array,
  fileNumber: number,
  firstSequence: number,
  onPayload: (payload: Uint8Array, sequence: number) => number,
): number {
  let next = firstSequence;
  let at = HEADER_BYTES;
  while (hasValidHeader(bytes, at, fileNumber) && getU64(bytes, at + 16) === next) {
    const payload = validPayload(bytes, at);
    if (payload === undefined) break;
    if (payload.length > 0) next += onPayload(payload, next);
    at += RECORD_HEADER_BYTES + payload.length;
  }
  return next;
}

/** The highest synced sequence number in any valid record header, also after a torn record. */
export function highestSynced(bytes: Uint8Array, fileNumber: number): number {
  let synced = 0;
  for (let at = HEADER_BYTES; at < bytes.length;) {
    if (hasValidHeader(bytes, at, fileNumber)) {
      synced = Math.max(synced, getU64(bytes, at + 24));
      at += RECORD_HEADER_BYTES + (validPayload(bytes, at)?.length ?? 0);
    } else at += 1;
  }
  return synced;
}

/** A recycled file also holds records of its earlier use, which carry another file number. */
function hasValidHeader(bytes: Uint8Array, at: number, fileNumber: number): boolean {
  return (
    at + RECORD_HEADER_BYTES <= bytes.length &&
    getU32(bytes, at + 12) === fileNumber >>> 0 &&
    getU32(bytes, at) === crc32(bytes, at + 4, at + RECORD_HEADER_BYTES, at >>> 0)
  );
}

function validPayload(bytes: Uint8Array, at: number): Uint8Array | undefined {
  const start = at + RECORD_HEADER_BYTES;
  const end = start + getU32(bytes, at + 8);
  if (end > bytes.length) return undefined;
  const isValid = end === start || getU32(bytes, at + 4) === crc32(bytes, start, end);
  return isValid ? bytes.subarray(start, end) : undefined;
}
