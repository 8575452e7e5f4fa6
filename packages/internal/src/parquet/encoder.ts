/**
 * Writes Parquet with hyparquet-writer, one row group at a time: Snappy, dictionary and run-length
 * encoding, statistics, and a checksum of each column chunk. Every column is nullable.
 */
import type { ByteWriter, ParquetWriter } from 'hyparquet-writer';
import { crc32 } from '../encoding/crc32.ts';
import { CHECKSUMS_KEY, rangeOf, type Writer } from './chunks.ts';
import { loadPeer } from './errors.ts';

/** The values of `'int64'` and of timestamps are bigints, and those of `'json'` any JSON data. */
export type WrittenType = keyof typeof ELEMENTS;

type Library = typeof import('hyparquet-writer');

const ELEMENTS = {
  string: { type: 'BYTE_ARRAY', converted_type: 'UTF8' },
  json: { type: 'BYTE_ARRAY', converted_type: 'JSON' },
  bytes: { type: 'BYTE_ARRAY' },
  int32: { type: 'INT32' },
  int64: { type: 'INT64' },
  double: { type: 'DOUBLE' },
  boolean: { type: 'BOOLEAN' },
  timestamp: { type: 'INT64', converted_type: 'TIMESTAMP_MILLIS' },
  'timestamp-micros': { type: 'INT64', converted_type: 'TIMESTAMP_MICROS' },
  'timestamp-nanos': {
    type: 'INT64',
    logical_type: { type: 'TIMESTAMP', isAdjustedToUTC: true, unit: 'NANOS' },
  },
} as const;

export interface WrittenColumn {
  readonly name: string;
  readonly type: WrittenType;
}

export class ParquetEncoder {
  readonly #columns: readonly WrittenColumn[];
  readonly #buffer: ByteWriter;
  readonly #writer: ParquetWriter;
  readonly #checksums: Record<number, number> = {};

  /** Loads the library, and returns a function that starts a file. */
  static async load(
    createdBy: Writer,
  ): Promise<(columns: readonly WrittenColumn[]) => ParquetEncoder> {
    const library = await loadPeer('hyparquet-writer', import('hyparquet-writer'));
    return (columns) => new ParquetEncoder(library, createdBy, columns);
  }

  private constructor(library: Library, createdBy: Writer, columns: readonly WrittenColumn[]) {
    const leaves = columns.map(({ name, type }) => {
      return { name, repetition_type: 'OPTIONAL' as const, ...ELEMENTS[type] };
    });
    const schema = [{ name: 'root', num_children: columns.length }, ...leaves];
    this.#columns = columns;
    this.#buffer = new library.ByteWriter();
    this.#writer = new library.ParquetWriter({ writer: this.#buffer, schema, createdBy });
  }

  /** Returns the next bytes of the file. `values` has a non-empty array for each column. */
  async rowGroup(values: readonly unknown[][]): Promise<Uint8Array> {
    const columnData = this.#columns.map(({ name }, at) => {
      const data = values[at]!;
      // The dictionary would merge negative zero with zero.
      const hasNegativeZero = data.some((value) => Object.is(value, -0));
      return hasNegativeZero ? { name, data, encoding: 'PLAIN' as const } : { name, data };
    });
    const base = this.#buffer.offset - this.#buffer.index;
    await this.#writer.write({ columnData, rowGroupSize: values[0]!.length });
    const bytes = this.#take();
    for (const [at, chunk] of this.#writer.row_groups.at(-1)!.columns.entries()) {
      const [start, end] = rangeOf(chunk);
      this.#checksums[start] = crc32(bytes, start - base, end - base);
      // Bounds leave out NaN, which filters order above all numbers, so they would hide it.
      if (values[at]!.includes(Number.NaN)) delete chunk.meta_data!.statistics;
    }
    return bytes;
  }

  /** Returns the last bytes of the file. */
  async finish(): Promise<Uint8Array> {
    this.#writer.kvMetadata = [{ key: CHECKSUMS_KEY, value: JSON.stringify(this.#checksums) }];
    await this.#writer.finish();
    return this.#take();
  }

  #take(): Uint8Array {
    const bytes = this.#buffer.getBytes().slice();
    this.#buffer.index = 0;
    return bytes;
  }
}
