/**
 * Staged snapshots: a snapshot that a follower had received but not yet discarded.
 *
 * The file holds a header, then chunks of `length u32, crc u32, bytes`: the configuration, the
 * state machine's bytes, and an empty chunk. The bytes of a store machine are
 * `"DSRAFTMS", version u32, { keyLength u32, valueLength u32, key, value }..., 0 u32, count u64,
 * crc u32`, in versions 1 and 2 alike.
 *
 * Cost: the snapshot is streamed; one chunk and one record are held in memory.
 */

import { concat } from '@ds/internal';
import type { LogPosition } from '@ds/raft';
import type { Entry, FileSystem } from '@ds/storage';
import { crc32, readFirstBytes } from '@ds/storage/internal';
import { corrupt } from '../errors.ts';
import { FieldReader, uint } from './fields.ts';
import { HEADER_BYTES, readOwner, readPosition } from './old-log.ts';

export const SNAPSHOT_NAME = 'snapshot';

const MACHINE_MAGIC = 'DSRAFTMS';
const CHUNK_BYTES = 2 ** 16;

export interface OldSnapshot extends LogPosition {
  readonly configuration: Uint8Array;
  /** The state machine's bytes. */
  chunks(): Iterable<Uint8Array>;
  /** The records, if a store machine wrote the snapshot. */
  readonly records: (() => Iterable<Entry>) | undefined;
}

/** Returns `undefined` if no snapshot is staged. */
export function readOldSnapshot(
  fileSystem: FileSystem,
  directory: string,
): OldSnapshot | undefined {
  if (!fileSystem.list(directory).includes(SNAPSHOT_NAME)) return undefined;
  const path = `${directory}/${SNAPSHOT_NAME}`;
  const header = readFirstBytes(fileSystem, path, HEADER_BYTES);
  if (!readOwner(header, 'DSRAFTSN')) throw corrupt(path, 'invalid header');
  const [configuration] = readChunks(fileSystem, path);
  if (configuration === undefined) throw corrupt(path, 'it has no configuration');
  const chunks = (): Generator<Uint8Array> => readChunks(fileSystem, path, 1);
  let start: Uint8Array = new Uint8Array(0);
  for (const chunk of chunks()) {
    start = concat(start, chunk.subarray(0, 12 - start.length));
    if (start.length === 12) break;
  }
  const isStoreMachine = String.fromCharCode(...start) === `${MACHINE_MAGIC}\0\0\0\x01`;
  return {
    ...readPosition(new FieldReader(header, 16)),
    configuration,
    chunks,
    records: isStoreMachine ? () => readRecords(chunks(), path) : undefined,
  };
}

function* readChunks(fileSystem: FileSystem, path: string, skip = 0): Generator<Uint8Array> {
  const file = fileSystem.open(path, { mode: 'read' });
  try {
    const size = file.size();
    let offset = HEADER_BYTES;
    const read = (length: number): Uint8Array => {
      if (offset + length > size) throw corrupt(path, 'it is truncated');
      const bytes = new Uint8Array(length);
      offset += file.read(offset, bytes);
      return bytes;
    };
    for (let number = 1; ; number += 1) {
      const header = new FieldReader(read(8));
      const chunk = read(header.uint(4));
      if (crc32(chunk, 0, chunk.length, number) !== header.uint(4)) {
        throw corrupt(path, `checksum mismatch in chunk ${number}`);
      }
      if (chunk.length === 0) return;
      if (number > skip) yield chunk;
    }
  } finally {
    file.close();
  }
}

function* readRecords(chunks: Generator<Uint8Array>, path: string): Generator<Entry> {
  let buffered = new FieldReader(new Uint8Array(0));
  let checksum = 0;
  const read = (length: number): Uint8Array => {
    const parts = [buffered.bytes(Math.min(length, buffered.remaining))];
    for (let missing = length - parts[0]!.length; missing > 0; missing -= parts.at(-1)!.length) {
      const next = chunks.next();
      if (next.done) throw corrupt(path, 'its records are truncated');
      buffered = new FieldReader(next.value);
      parts.push(buffered.bytes(Math.min(missing, buffered.remaining)));
    }
    const bytes = concat(...parts);
    checksum = crc32(bytes, 0, length, checksum);
    return bytes;
  };
  const number = (width: 4 | 8): number => new FieldReader(read(width)).uint(width);
  try {
    read(12);
    let count = 0;
    for (let keyLength = number(4); keyLength > 0; keyLength = number(4)) {
      const valueLength = number(4);
      yield { key: read(keyLength), value: read(valueLength) };
      count += 1;
    }
    const isComplete = number(8) === count;
    const expected = checksum;
    if (!isComplete || number(4) !== expected) throw corrupt(path, 'checksum mismatch');
  } finally {
    chunks.return(undefined);
  }
}

/** Encodes records as a version 2 snapshot of a store machine. */
export function* encodeSnapshot(records: Iterable<Entry>): Generator<Uint8Array> {
  let parts = [concat(new TextEncoder().encode(MACHINE_MAGIC), uint(4, 2))];
  let [bytes, count, checksum] = [0, 0, 0];
  const flush = (): Uint8Array => {
    const chunk = concat(...parts);
    checksum = crc32(chunk, 0, chunk.length, checksum);
    parts = [];
    bytes = 0;
    return chunk;
  };
  for (const { key, value } of records) {
    parts.push(concat(uint(4, key.length), uint(4, value.length), key, value));
    bytes += 8 + key.length + value.length;
    count += 1;
    if (bytes >= CHUNK_BYTES) yield flush();
  }
  parts.push(concat(uint(4, 0), uint(8, count)));
  yield flush();
  yield concat(uint(4, checksum));
}
