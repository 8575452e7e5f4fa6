/** Saves and loads a document with its history. See docs/format.md for the layout. */
import { ByteReader, ByteWriter } from '../../encoding/bytes.ts';
import { CrdtError, malformed } from '../../errors.ts';
import { readColumn, readSection, writeColumn, writeSection } from '../../text/sections.ts';

const MAGIC = [0x44, 0x53, 0x44, 0x43];
const FORMAT = 1;

export function writeArchive(update: Uint8Array): Uint8Array {
  const writer = new ByteWriter(update.length);
  for (const byte of MAGIC) writer.byte(byte);
  writer.byte(FORMAT);
  const section = new ByteWriter(update.length);
  writeColumn(section, update);
  writeSection(writer, section.view());
  return writer.take();
}

/** Whether `bytes` start with the magic number of a saved document. No update does. */
export function isArchive(bytes: Uint8Array): boolean {
  return MAGIC.every((byte, index) => bytes[index] === byte);
}

/** Verifies a saved document and passes its contents to `receive` as one update. */
export function readArchive(bytes: Uint8Array, receive: (update: Uint8Array) => void): void {
  const reader = new ByteReader(bytes);
  if (reader.remaining < 5 || !isArchive(bytes)) throw malformed('not a saved document');
  reader.bytes(MAGIC.length);
  const format = reader.byte();
  if (format !== FORMAT) {
    throw new CrdtError('CRDT_FORMAT', `cannot read documents of format ${format}`);
  }
  const section = readSection(reader);
  reader.finish();
  const update = readColumn(section);
  section.finish();
  receive(update);
}
