/**
 * The command of an entry in the shared log: the writes to the groups' segments that one sync covers.
 *
 *     1 | (name length | name | position | length | bytes) ...
 *
 * The first byte is the format version, and numbers are LEB128 varints. A name is the segment's path
 * below the groups' directory, in ASCII.
 */
import { ByteReader, type ByteWriter, byteString } from '@ds/internal';
import { RaftError } from '../errors.ts';
import { isSegmentName } from '../log/log-names.ts';

export interface SegmentWrite {
  readonly position: number;
  readonly bytes: Uint8Array;
}

export interface NamedWrite extends SegmentWrite {
  readonly name: string;
}

export interface SegmentWrites {
  readonly name: string;
  readonly writes: readonly SegmentWrite[];
}

const VERSION = 1;
const NAME = /^[a-z0-9_-]+\/log\/([^/]+)$/;

/** The result is valid until `writer` is used again. */
export function encodeWrites(writer: ByteWriter, files: Iterable<SegmentWrites>): Uint8Array {
  writer.clear();
  writer.byte(VERSION);
  for (const { name, writes } of files) {
    for (const { position, bytes } of writes) {
      writer.integer(name.length);
      for (let i = 0; i < name.length; i += 1) writer.byte(name.charCodeAt(i));
      writer.integer(position);
      writer.integer(bytes.length);
      writer.bytes(bytes);
    }
  }
  return writer.view();
}

/** @throws {RaftError} `RAFT_FORMAT` for another version, `RAFT_CORRUPT` for malformed input. */
export function decodeWrites(command: Uint8Array, path: string): NamedWrite[] {
  if (command[0] !== VERSION) {
    const text = `${path} is of format version ${command[0]}; this program reads version ${VERSION}`;
    throw new RaftError('RAFT_FORMAT', text, { path });
  }
  const reader = new ByteReader(command, 1);
  const writes = [];
  try {
    while (reader.remaining > 0) {
      const name = byteString(reader.bytes(reader.integer()));
      if (!isSegmentName(NAME.exec(name)?.[1] ?? '')) throw new RangeError('invalid segment name');
      writes.push({ name, position: reader.integer(), bytes: reader.bytes(reader.integer()) });
    }
  } catch (cause) {
    throw new RaftError('RAFT_CORRUPT', `${path} holds a malformed entry`, { path, cause });
  }
  return writes;
}
