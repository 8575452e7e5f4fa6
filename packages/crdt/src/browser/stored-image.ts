/**
 * The *image* that a browser keeps beside its log of updates: a save of the log's first entries, so that an
 * open replays only the later ones. The log stays complete, so an image may be lost at any time.
 */
import { checksumOf } from '../document/history/serialize.ts';
import { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { readSection, writeSection } from '../text/sections.ts';

export interface StoredImage {
  /** The number of the last entry that it contains. */
  readonly last: number;
  /** How many entries the log had then. */
  readonly entries: number;
  /** The result of `Document.save`. */
  readonly saved: Uint8Array;
}

export function encodeImage({ last, entries, saved }: StoredImage): Uint8Array {
  const head = new ByteWriter();
  head.integer(last);
  head.integer(entries);

  const writer = new ByteWriter(saved.length + 32);
  // A damaged number would make an open skip updates, so the numbers have a checksum too.
  writeSection(writer, head.view(), checksumOf);
  writer.bytes(saved);
  return writer.take();
}

/** @throws {CrdtError} `CRDT_MALFORMED` */
export function decodeImage(bytes: Uint8Array): StoredImage {
  const reader = new ByteReader(bytes);
  const head = readSection(reader, checksumOf);
  return { last: head.integer(), entries: head.integer(), saved: reader.bytes(reader.remaining) };
}
