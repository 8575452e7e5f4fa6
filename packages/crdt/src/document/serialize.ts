/** A document with its whole history as bytes (docs/format.md draws them). */
import { ByteReader, ByteWriter } from '../bytes.ts';
import { CrdtError, malformed } from '../errors.ts';
import { readColumn, readSection, writeColumn, writeSection } from '../text/sections.ts';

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

/** Whether these are saved bytes. No update begins like them. */
export function isArchive(bytes: Uint8Array): boolean {
  return MAGIC.every((byte, index) => bytes[index] === byte);
}

/** Tells `receive` the update that holds everything. */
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
