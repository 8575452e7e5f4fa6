/**
 * Checks a column chunk before hyparquet decodes it. hyparquet ignores checksums and trusts the
 * sizes in page headers, so a damaged one could make it loop forever or exhaust memory.
 *
 * Parquet's page checksums are optional, and `hyparquet-writer` writes none. Our files therefore
 * list the CRC-32 of each column chunk in the footer's key-value metadata.
 */
import type { ColumnChunk, FileMetaData } from 'hyparquet';
import { crc32 } from '../encoding/crc32.ts';
import { ParquetError } from './errors.ts';

/** The values of `created_by` in our files. */
export type Writer = '@ds/index' | '@ds/streams';

export const CHECKSUMS_KEY = 'ds.index.crc32.v1';
/** Page sizes are 32-bit. Writers aim for about 1 MB. */
const MAX_PAGE_BYTES = 2 ** 30;

/** A Thrift struct, whose fields are named `field_1`, `field_2` and so on. */
type Struct = Readonly<Record<string, unknown>>;
export type ReadStruct = (reader: { view: DataView; offset: number }) => Struct;

export function rangeOf({ meta_data }: ColumnChunk): [start: number, end: number] {
  const start = Number(meta_data?.dictionary_page_offset || meta_data?.data_page_offset);
  return [start, start + Number(meta_data?.total_compressed_size)];
}

/** By the chunk's offset. Empty for other writers, which may copy the metadata of our files. */
export function checksumsOf(metadata: FileMetaData): Readonly<Record<number, number>> {
  const isOurs = metadata.created_by === '@ds/index' || metadata.created_by === '@ds/streams';
  const entry = metadata.key_value_metadata?.find(({ key }) => key === CHECKSUMS_KEY);
  return isOurs && entry?.value ? { ...JSON.parse(entry.value) } : {};
}

export interface ChunkLimits {
  readonly checksum: number | undefined;
  readonly maxValues: number;
}

/** The field numbers are those of `PageHeader` in parquet.thrift. */
export function checkChunk(
  bytes: Uint8Array,
  chunk: ColumnChunk,
  { checksum, maxValues }: ChunkLimits,
  readStruct: ReadStruct,
): void {
  const [start] = rangeOf(chunk);
  if (checksum !== undefined && checksum !== crc32(bytes)) {
    throw new Error(`the chunk at byte ${start} fails its checksum`);
  }
  const total = Number(chunk.meta_data?.num_values);
  if (total > maxValues) throw new ParquetError('too-large', `has ${total} values in a row group`);
  const reader = { view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length), offset: 0 };
  for (let left = total; left !== 0;) {
    const page = `the page at byte ${start + reader.offset}`;
    const size = (value: unknown, most: number): number => {
      if (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= most) {
        return value;
      }
      throw new Error(`${page} has an invalid header`);
    };
    const header = readStruct(reader);
    const uncompressed = size(header.field_2, MAX_PAGE_BYTES);
    const compressed = size(header.field_3, bytes.length - reader.offset);
    const end = reader.offset + compressed;
    const stored = header.field_4;
    if (typeof stored === 'number' && stored >>> 0 !== crc32(bytes, reader.offset, end)) {
      throw new Error(`${page} fails its checksum`);
    }
    const {
      field_5: data,
      field_7: dictionary,
      field_8: dataV2,
    } = header as Record<string, Struct | undefined>;
    if (dictionary) size(dictionary.field_1, Math.min(8 * uncompressed, maxValues));
    if (data) left -= size(data.field_1, left);
    if (dataV2) {
      const values = size(dataV2.field_1, left);
      for (const count of [dataV2.field_2, dataV2.field_3]) size(count, values);
      for (const levelBytes of [dataV2.field_5, dataV2.field_6]) size(levelBytes, compressed);
      left -= values;
    }
    reader.offset = end;
  }
}
