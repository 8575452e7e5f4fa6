/**
 * Encodes a batch as the payload of a log record.
 *
 * ```
 * varint count, then per operation:
 *   u8 kind (0 put, 1 delete, 2 delete a range) · varint key length · key
 *   · put only: varint value length · value
 *   · range only: varint end key length · end key
 * ```
 * A range includes its first key and excludes its end key. Operation `i` has the record's first
 * sequence plus `i`.
 */

import type { BoundedBatch } from './bounded-batch.ts';
import { ByteReader } from './byte-reader.ts';
import { type ByteWriter, setVarint } from './byte-writer.ts';
import type { Memtable } from './memtable.ts';

export const KIND_PUT = 0;
export const KIND_DELETE = 1;
export const KIND_DELETE_RANGE = 2;

const MAX_VARINT_BYTES = 8;

export function encodeBatch(out: ByteWriter, batch: BoundedBatch): void {
  out.varint(batch.length);
  for (const operation of batch) {
    if (operation.type === 'put') encodePut(out, operation.key, operation.value);
    else if (operation.type === 'delete') {
      out.u8(KIND_DELETE);
      out.prefixed(operation.key);
    } else {
      out.u8(KIND_DELETE_RANGE);
      out.prefixed(operation.gte);
      out.prefixed(operation.lt);
    }
  }
}

/** Nearly every operation is a put, so it is written in place after one check for room. */
function encodePut(out: ByteWriter, key: Uint8Array, value: Uint8Array): void {
  const keyLength = key.length;
  const valueLength = value.length;
  out.reserve(1 + 2 * MAX_VARINT_BYTES + keyLength + valueLength);
  const { bytes } = out;
  bytes[out.length] = KIND_PUT;
  let at = setVarint(bytes, out.length + 1, keyLength);
  bytes.set(key, at);
  at = setVarint(bytes, at + keyLength, valueLength);
  bytes.set(value, at);
  out.length = at + valueLength;
}

/** Replays an encoded batch into `memtable`, and returns its number of operations. */
export function replayBatch(
  bytes: Uint8Array,
  { start, end, path }: { start: number; end: number; path: string },
  firstSequence: number,
  memtable: Pick<Memtable, 'insert' | 'deleteRange'>,
): number {
  const reader = new ByteReader(bytes, path, 0, start, end);
  const count = reader.varint();
  for (let i = 0; i < count; i += 1) {
    const kind = reader.u8();
    const key = reader.prefixed();
    if (kind === KIND_PUT) memtable.insert(firstSequence + i, key, reader.prefixed());
    else if (kind === KIND_DELETE) memtable.insert(firstSequence + i, key, undefined);
    else if (kind === KIND_DELETE_RANGE) {
      // `newestSnapshot` is 0, because snapshots do not survive a restart.
      memtable.deleteRange(firstSequence + i, key, reader.prefixed(), 0);
    } else throw reader.corrupt(`unknown operation kind ${kind}`);
  }
  if (!reader.done) throw reader.corrupt('trailing bytes after a batch');
  return count;
}
