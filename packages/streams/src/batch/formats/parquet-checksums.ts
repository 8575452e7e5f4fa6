/** Verifies the CRC-32 of Parquet pages, which writers may omit and hyparquet ignores. */
import { crc32 } from 'node:zlib';
import { InputError } from '@ds/internal/records';
import type { ColumnMetaData } from 'hyparquet';

type ReadStruct = (reader: { view: DataView; offset: number }) => unknown;

/** The fields of `PageHeader` in parquet.thrift. */
interface PageHeader {
  /** The stored size of the page. */
  readonly field_3: number;
  /** The checksum of those bytes, as a signed integer. */
  readonly field_4?: number;
  /** The header of a data page of version 1 or 2, which starts with the number of values. */
  readonly field_5?: { readonly field_1: number };
  readonly field_8?: { readonly field_1: number };
}

/**
 * Verifies a column chunk if it lies within `bytes`, which were read at `position` of the file.
 * Without an offset index, hyparquet reads only whole chunks.
 */
export function verifyChunk(
  chunk: ColumnMetaData,
  bytes: Uint8Array,
  position: number,
  readStruct: ReadStruct,
): void {
  const start = Number(chunk.dictionary_page_offset || chunk.data_page_offset) - position;
  const end = start + Number(chunk.total_compressed_size);
  if (start < 0 || end > bytes.length) return;
  const reader = { view: new DataView(bytes.buffer, bytes.byteOffset, end), offset: start };
  for (let values = 0; values < chunk.num_values && reader.offset < end; ) {
    const page = `the page at byte ${position + reader.offset}`;
    const header = readStruct(reader) as PageHeader;
    const { field_3: size, field_4: checksum } = header;
    if (!(size >= 0 && reader.offset + size <= end)) throw new Error(`${page} has ${size} bytes`);
    const stored = bytes.subarray(reader.offset, reader.offset + size);
    if (checksum !== undefined && checksum >>> 0 !== crc32(stored)) {
      throw new InputError(`${page} fails its checksum: restore the file, or export it again`);
    }
    reader.offset += size;
    values += (header.field_5 ?? header.field_8)?.field_1 ?? 0;
  }
}
