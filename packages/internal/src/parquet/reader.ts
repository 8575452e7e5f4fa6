/**
 * Reads a Parquet file one column of one row group at a time. hyparquet parses the footer and
 * decodes the pages; the bytes are fetched and checked here, and the values converted here.
 *
 * Invariant: only damage is reported as damage. A failure of the source is thrown unchanged, and an
 * intact file that cannot be read gets a `ParquetError` with the column and the cause.
 */
import type {
  ColumnChunk,
  DecodedArray,
  FileMetaData,
  ParquetParsers,
  RowGroup,
  SchemaElement,
  SchemaTree,
} from 'hyparquet';
import { containerOf } from '../input-files/signatures.ts';
import { checkChunk, checksumsOf, type ReadStruct, rangeOf } from './chunks.ts';
import { type Decompressors, withCodec } from './compression.ts';
import { columnError, damaged, loadPeer, ParquetError } from './errors.ts';
import { fieldDecoder } from './nested.ts';
import { type Column, columnsOf, leafTypeOf } from './schema.ts';
import { type Decode, leafDecoder, type ValueFormat } from './values.ts';

type Library = typeof import('hyparquet') & { readonly readStruct: ReadStruct };

export interface ByteSource {
  readonly size: number;
  /** The bytes from `start` to before `end`. */
  read(start: number, end: number): Uint8Array | Promise<Uint8Array>;
}

export interface ReaderOptions {
  /** Take precedence over the built-in ones. */
  readonly decompressors?: Decompressors | undefined;
  /** The most values in one column chunk. */
  readonly maxValues?: number | undefined;
}

/** The checked bytes of one column in one row group. */
export interface StoredColumn {
  /** Returns one value for each of `rows`, by default all. Other rows cannot cause a refusal. */
  decode(format: ValueFormat, rows?: readonly number[]): Promise<DecodedArray>;
}

const MAGIC = 'PAR1';
const ENCRYPTED_MAGIC = 'PARE';
/** The length of the footer, and the magic number. */
const TRAILER_BYTES = 8;
/** Most footers fit, and so need one read. */
const TAIL_BYTES = 64 * 1024;
const HEAD_BYTES = 16;
const INT96_AS_BYTES = { type: 'FIXED_LEN_BYTE_ARRAY', type_length: 12 } as const;

const unchanged = <Value>(value: Value): Value => value;
/** The bounds of dates and timestamps keep their stored units. */
const STATISTICS_PARSERS: Partial<ParquetParsers> = {
  dateFromDays: unchanged,
  timestampFromMilliseconds: unchanged,
  timestampFromMicroseconds: unchanged,
  timestampFromNanoseconds: unchanged,
};

export class ParquetReader {
  readonly columns: readonly Column[];
  readonly rowGroups: readonly RowGroup[];
  readonly rowCount: number;
  readonly #library: Library;
  readonly #source: ByteSource;
  readonly #checksums: Readonly<Record<number, number>>;
  readonly #maxValues: number;
  #decompressors: Decompressors;

  /** Reads the footer. */
  static async open(source: ByteSource, options: ReaderOptions = {}): Promise<ParquetReader> {
    const hyparquet = await loadPeer('hyparquet', import('hyparquet'));
    const thrift = await loadPeer('hyparquet', import('hyparquet/src/thrift.js'));
    const library = { ...hyparquet, readStruct: thrift.deserializeTCompactProtocol };
    const footer = await readFooter(source);
    try {
      const metadata = library.parquetMetadata(footer, { parsers: STATISTICS_PARSERS });
      return new ParquetReader(library, source, metadata, options);
    } catch (cause) {
      throw damaged('the footer', cause);
    }
  }

  private constructor(
    library: Library,
    source: ByteSource,
    metadata: FileMetaData,
    options: ReaderOptions,
  ) {
    this.#library = library;
    this.#source = source;
    this.#checksums = checksumsOf(metadata);
    this.#maxValues = options.maxValues ?? Number.MAX_SAFE_INTEGER;
    this.#decompressors = options.decompressors ?? {};
    this.columns = columnsOf(library.parquetSchema(metadata));
    this.rowGroups = metadata.row_groups;
    const counts = this.rowGroups.map(({ num_rows }) => Number(num_rows));
    this.rowCount = counts.reduce((sum, count) => sum + count, 0);
    // Some writers leave the total at zero.
    const total = Number(metadata.num_rows) || this.rowCount;
    if (this.rowCount !== total || counts.some((count) => count < 0)) {
      throw new Error('its row counts disagree');
    }
  }

  /** Fetches the chunks of a column, and verifies their checksums and page headers. */
  async fetch(group: RowGroup, column: Column): Promise<StoredColumn> {
    const named = async <Result>(step: () => Result | Promise<Result>): Promise<Result> => {
      try {
        return await step();
      } catch (cause) {
        throw columnError(column.name, cause);
      }
    };
    const chunks = await named(() => this.#chunksOf(group, column));
    const parts = await Promise.all(chunks.map((it) => readRange(this.#source, ...rangeOf(it))));
    await named(() => {
      for (const [at, chunk] of chunks.entries()) {
        const checksum = this.#checksums[rangeOf(chunk)[0]];
        const limits = { checksum, maxValues: this.#maxValues };
        checkChunk(parts[at]!, chunk, limits, this.#library.readStruct);
      }
    });
    const bytes = concatenate(parts);
    const metadata = fileOfOneColumn(group, column, chunks);
    const read = (decodeLeaf?: Decode) => this.#readValues(metadata, bytes, decodeLeaf);
    return { decode: (format, rows) => named(() => convert(column, read, format, rows)) };
  }

  #chunksOf(group: RowGroup, { firstLeaf, endLeaf }: Column): ColumnChunk[] {
    const chunks = group.columns.slice(firstLeaf, endLeaf);
    if (chunks.length !== endLeaf - firstLeaf) throw new Error('a row group lacks its chunk');
    for (const chunk of chunks) {
      if (chunk.crypto_metadata) throw new ParquetError('unsupported', ENCRYPTED);
      if (chunk.file_path) {
        throw new ParquetError('unsupported', `is stored in ${chunk.file_path}: read that file`);
      }
      const [start, end] = rangeOf(chunk);
      if (start >= 0 && start <= end && end <= this.#source.size) continue;
      throw new Error(`it refers to the bytes ${start} to ${end} of ${this.#source.size}`);
    }
    return chunks;
  }

  async #readValues(
    metadata: FileMetaData,
    bytes: ArrayBuffer,
    decodeLeaf: Decode | undefined,
  ): Promise<DecodedArray> {
    for (const { meta_data } of metadata.row_groups[0]!.columns) {
      this.#decompressors = await withCodec(this.#decompressors, meta_data!.codec);
    }
    // hyparquet calls a parser once per entry of a dictionary instead of once per row. It has none
    // for most types, so a flat column that needs converting is presented as one of dates.
    const [root, leaf] = metadata.schema;
    const scan = await this.#library.parquetScan({
      file: {
        byteLength: bytes.byteLength,
        slice: (start, end) =>
          start === 0 && end === bytes.byteLength ? bytes : bytes.slice(start, end),
      },
      metadata: decodeLeaf
        ? { ...metadata, schema: [root!, { ...leaf!, converted_type: 'DATE' }] }
        : metadata,
      parsers: decodeLeaf ? { dateFromDays: (stored) => decodeLeaf(stored) } : {},
      compressors: this.#decompressors,
      utf8: false,
      useOffsetIndex: false,
    });
    const rowEnd = Number(metadata.num_rows);
    const values = await scan.readColumn({ column: '0', rowStart: 0, rowEnd });
    if (values.length !== rowEnd) throw new Error(`it has ${values.length} of ${rowEnd} rows`);
    return values;
  }
}

async function convert(
  { type, tree }: Column,
  read: (decodeLeaf?: Decode) => Promise<DecodedArray>,
  format: ValueFormat,
  rows: readonly number[] | undefined,
): Promise<DecodedArray> {
  const selected = (values: DecodedArray) =>
    (rows?.map((row) => values[row]) ?? values) as unknown[];
  if (type === undefined) {
    const decodeField = fieldDecoder(tree, format);
    return selected(await read()).map((value) => decodeField(value));
  }
  const decodeLeaf = leafDecoder(type, format);
  try {
    return selected(await read(decodeLeaf));
  } catch (error) {
    if (!(error instanceof ParquetError) || rows === undefined || !decodeLeaf) throw error;
    // The refused value may be in a row that is not wanted, so the others are converted one by one.
    const stored = selected(await read(unchanged));
    return stored.map((value) =>
      value === null || value === undefined ? value : decodeLeaf(value),
    );
  }
}

const ENCRYPTED = 'is encrypted, which is not supported: export it without encryption';

async function readRange(source: ByteSource, start: number, end: number): Promise<Uint8Array> {
  const bytes = await source.read(start, end);
  if (bytes?.length === end - start) return bytes;
  throw damaged('the file', `a read at byte ${start} ended early`);
}

/** Returns the footer with its trailer. */
async function readFooter(source: ByteSource): Promise<ArrayBuffer> {
  const { size } = source;
  if (size === 0) throw new ParquetError('unsupported', 'the file is empty, and so not Parquet');
  const tail = await readRange(source, Math.max(0, size - TAIL_BYTES), size);
  const magic = String.fromCharCode(...tail.subarray(-MAGIC.length));
  if (magic === ENCRYPTED_MAGIC) throw new ParquetError('unsupported', `the file ${ENCRYPTED}`);
  if (magic !== MAGIC || size < MAGIC.length + TRAILER_BYTES) {
    throw await withoutTrailer(source, tail);
  }
  const trailer = new DataView(tail.buffer, tail.byteOffset + tail.length - TRAILER_BYTES);
  const length = trailer.getUint32(0, true) + TRAILER_BYTES;
  if (length > size) throw damaged('the footer', `it claims ${length} of ${size} bytes`);
  const isInTail = length <= tail.length;
  return concatenate([
    isInTail ? tail.subarray(-length) : await readRange(source, size - length, size),
  ]);
}

async function withoutTrailer(source: ByteSource, tail: Uint8Array): Promise<ParquetError> {
  const head = await readRange(source, 0, Math.min(HEAD_BYTES, source.size));
  if (MAGIC.startsWith(String.fromCharCode(...head.subarray(0, MAGIC.length)))) {
    const end = String.fromCharCode(...tail.subarray(-HEAD_BYTES));
    const message = /.PAR1\s+$/s.test(end)
      ? 'the file has white space after its footer: copy it again as binary, not as text'
      : 'the file is truncated, or still being written: it has no footer';
    return new ParquetError('damaged', message);
  }
  return new ParquetError('unsupported', `the file is not Parquet: ${describeOther(head)}`);
}

function describeOther(head: Uint8Array): string {
  const container = containerOf(head);
  if (container) return `it is ${container.words}`;
  const text = String.fromCharCode(...head);
  if (text === 'version https://') return 'it is a Git LFS pointer; run `git lfs pull`';
  if (/^\s*<(!doctype|html|\?xml)/i.test(text)) return 'it is HTML or XML; download it again';
  return `it does not start with ${MAGIC}`;
}

function concatenate(parts: readonly Uint8Array[]): ArrayBuffer {
  const [first] = parts;
  if (parts.length === 1 && first!.length === first!.buffer.byteLength) {
    return first!.buffer as ArrayBuffer;
  }
  const joined = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const part of parts) {
    joined.set(part, offset);
    offset += part.length;
  }
  return joined.buffer;
}

/**
 * Describes the concatenated chunks as a file of one column and one row group. Its fields are named
 * by position, and have no annotations except those of geometries, which hyparquet decodes.
 * INT96 is presented as bytes, because hyparquet loses the day of a value with negative nanoseconds.
 */
function fileOfOneColumn(
  group: RowGroup,
  column: Column,
  chunks: readonly ColumnChunk[],
): FileMetaData {
  const schema: SchemaElement[] = [{ name: 'root', num_children: 1 }];
  const columns: ColumnChunk[] = [];
  let offset = 0n;
  const add = ({ element, children }: SchemaTree, path: string[]): void => {
    const { converted_type: _converted, logical_type: _logical, ...physical } = element;
    const isGeometry = leafTypeOf(element).kind === 'geometry';
    const retyped = element.type === 'INT96' && INT96_AS_BYTES;
    schema.push({ ...(isGeometry ? element : physical), ...retyped, name: path.at(-1)! });
    for (const [at, child] of children.entries()) add(child, [...path, String(at)]);
    if (children.length > 0 || element.type === undefined) return;
    const { dictionary_page_offset: _moved, ...stored } = chunks[columns.length]!.meta_data!;
    const type = retyped ? retyped.type : stored.type;
    const meta_data = { ...stored, type, path_in_schema: path, data_page_offset: offset };
    columns.push({ file_offset: offset, meta_data });
    offset += BigInt(stored.total_compressed_size);
  };
  add(column.tree, ['0']);
  const { num_rows } = group;
  return { version: 1, schema, num_rows, row_groups: [{ ...group, columns }], metadata_length: 0 };
}
