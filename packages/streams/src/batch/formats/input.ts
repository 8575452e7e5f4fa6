/**
 * Divides a job's inputs into *splits*, each of which one task reads independently.
 *
 * Invariant: every row is in exactly one split, and reading the splits in order gives the input in
 * order.
 *
 * Parquet is split between row groups, and JSON lines at line feeds. A compressed file is never
 * split. Neither is a CSV file: a line break may be inside a quoted field, which cannot be known
 * without reading everything before it. Many small files are combined into one split, as by
 * Hadoop's CombineFileInputFormat, because every task adds intermediate data to each partition and
 * work for the scheduler.
 */
import { InputError } from '@ds/internal/records';
import { StreamsError } from '../../errors.ts';
import type { Format, InputOptions } from '../dataset.ts';
import { type BatchObjects, type ObjectVersion, objectReader, type ReadObject } from './objects.ts';
import { parquetRanges, readParquet, translated } from './parquet.ts';
import { isSplittable, readCsv, readJson, readJsonLines, type TextObject } from './text.ts';

export interface SplitRange {
  /** In bytes. */
  readonly start: number;
  readonly end: number;
  /** The row groups of a Parquet file, from the first to before the second. */
  readonly rowGroups: readonly [number, number] | null;
}

export interface FileSplit extends ObjectVersion, SplitRange {
  readonly format: Format;
  /** Of a text file. Absent for the default, UTF-8. */
  readonly encoding?: string;
}

/** The input of one task: a part of one file, or consecutive whole files. */
export type Split = readonly FileSplit[];

export interface PlacedSplit {
  readonly split: Split;
  /**
   * The nodes on which this split is best read: those that store its middle byte if it is part of a
   * file, or those that store most of its bytes if it consists of whole files.
   */
  readonly nodes: readonly string[];
}

interface PlacedFile {
  readonly file: FileSplit;
  readonly nodes: readonly string[];
  readonly isWhole: boolean;
}

export interface SplitSettings {
  readonly splitBytes: number;
  /** Combining files leaves at least this many splits. */
  readonly minSplits: number;
  readonly signal?: AbortSignal | undefined;
}

/** Examining a file may take several round trips to its store. */
const CONCURRENT_FILES = 32;
/**
 * Limits the size of the description of a split, the part of the input that one task reads. The
 * task is sent to its worker with this description, and must fit in the smallest allowed message.
 */
const MAX_DESCRIPTION_BYTES = 24 * 1024;

const TEXT_READERS: Readonly<Record<Exclude<Format, 'parquet'>, typeof readCsv>> = {
  csv: readCsv,
  tsv: readCsv,
  jsonl: readJsonLines,
  json: readJson,
};

/** A key, a prefix that ends in `/`, or a list of these. */
export type InputKeys = string | readonly string[];

/** The extensions of compressed files. The first bytes decide whether one can be read. */
export const COMPRESSED: RegExp = /\.(gz|gzip|zst|zstd|bz2|xz|lz4|zip)$/i;

export function formatOf(key: string): Format | undefined {
  const name = key.replace(COMPRESSED, '');
  const extension = /\.(csv|tsv|jsonl|ndjson|json|parquet)$/i.exec(name)?.[1]?.toLowerCase();
  return extension === 'ndjson' ? 'jsonl' : (extension as Format | undefined);
}

export async function planSplits(
  objects: BatchObjects,
  keys: InputKeys,
  options: InputOptions,
  settings: SplitSettings,
): Promise<PlacedSplit[]> {
  const { splitBytes, signal } = settings;
  const found = await mapFiles([keys].flat(), (key) => find(objects, key), signal);
  const placed = await mapFiles(found, (it) => divide(objects, it, options, splitBytes), signal);
  return combine(placed, settings);
}

/** A concurrent `flatMap`. It keeps the order, and throws the error of the earliest item. */
async function mapFiles<Item, Result>(
  items: readonly Item[],
  call: (item: Item) => Promise<Result[]>,
  signal: AbortSignal | undefined,
): Promise<Result[]> {
  const results: Result[][] = [];
  for (let at = 0; at < items.length; at += CONCURRENT_FILES) {
    signal?.throwIfAborted();
    const calls = items.slice(at, at + CONCURRENT_FILES).map(call);
    for (const result of await Promise.allSettled(calls)) {
      if (result.status === 'rejected') throw result.reason;
      results.push(result.value);
    }
  }
  return results.flat();
}

async function divide(
  objects: BatchObjects,
  { key, size, version }: ObjectVersion,
  options: InputOptions,
  splitBytes: number,
): Promise<PlacedFile[]> {
  const { encoding } = options;
  const object = { key, size, version, ...(encoding !== undefined && { encoding }) };
  const format = options.format ?? formatOf(key);
  if (format === undefined) {
    const problem = 'its format is unknown: name it .csv, .tsv, .jsonl, .json or .parquet';
    throw invalidInput(key, `${problem}, or pass format to dataset()`);
  }
  const ranges = await rangesOf(object, format, objectReader(objects), splitBytes).catch(
    (error: unknown) => Promise.reject(named(key, error)),
  );
  const chunks = (await objects.locate?.(key)) ?? [];
  return ranges.map((range) => {
    const middle = (range.start + range.end) / 2;
    const nodes = chunks.find(({ start, end }) => start <= middle && middle < end)?.nodes ?? [];
    return { file: { ...object, ...range, format }, nodes, isWhole: ranges.length === 1 };
  });
}

/**
 * Combines small files into one split. Only files that are adjacent in the input are combined, even
 * if they are stored on different nodes, so that the order of rows is kept.
 */
function combine(
  files: readonly PlacedFile[],
  { splitBytes, minSplits }: SplitSettings,
): PlacedSplit[] {
  const maxFiles = Math.floor(files.length / minSplits);
  const groups: { files: PlacedFile[]; bytes: number; descriptionBytes: number }[] = [];
  for (const placed of files) {
    const bytes = placed.isWhole ? placed.file.size : Number.POSITIVE_INFINITY;
    const descriptionBytes = Buffer.byteLength(JSON.stringify(placed.file));
    const last = groups.at(-1);
    if (
      last !== undefined &&
      last.files.length < maxFiles &&
      last.bytes + bytes <= splitBytes &&
      last.descriptionBytes + descriptionBytes <= MAX_DESCRIPTION_BYTES
    ) {
      last.files.push(placed);
      last.bytes += bytes;
      last.descriptionBytes += descriptionBytes;
    } else groups.push({ files: [placed], bytes, descriptionBytes });
  }
  return groups.map(({ files }) => ({
    split: files.map(({ file }) => file),
    nodes: nearestNodes(files),
  }));
}

function nearestNodes(files: readonly PlacedFile[]): string[] {
  const stored = new Map<string, number>();
  for (const { file, nodes } of files) {
    for (const node of nodes) stored.set(node, (stored.get(node) ?? 0) + file.size);
  }
  const most = Math.max(...stored.values());
  return [...stored.keys()].filter((node) => stored.get(node) === most);
}

/** As in Hadoop, a folder's markers and temporary files, such as `_SUCCESS`, are no input. */
export function isSkipped(relativeKey: string): boolean {
  return /(^|\/)([._]|$)/.test(relativeKey);
}

async function find(objects: BatchObjects, key: string): Promise<ObjectVersion[]> {
  if (!key.endsWith('/')) {
    const found = await objects.head(key);
    if (found !== undefined) return [{ ...found, key }];
    throw invalidInput(key, 'there is no such file or object; the name of a folder must end in /');
  }
  const found: ObjectVersion[] = [];
  let cursor: string | undefined;
  do {
    const page = await objects.list(
      cursor === undefined ? { prefix: key } : { prefix: key, cursor },
    );
    found.push(...page.objects.filter((each) => !isSkipped(each.key.slice(key.length))));
    cursor = page.cursor;
  } while (cursor !== undefined);
  if (found.length === 0) throw invalidInput(key, 'there are no files or objects under this name');
  return found;
}

async function rangesOf(
  object: TextObject,
  format: Format,
  read: ReadObject,
  splitBytes: number,
): Promise<SplitRange[]> {
  if (format === 'parquet') return parquetRanges(object, read, splitBytes);
  const { size } = object;
  const isSplit = format === 'jsonl' && size > splitBytes && (await isSplittable(object, read));
  const count = isSplit ? Math.ceil(size / splitBytes) : 1;
  const boundary = (index: number): number => Math.round((size * index) / count);
  return Array.from({ length: count }, (_, index) => {
    return { start: boundary(index), end: boundary(index + 1), rowGroups: null };
  });
}

/**
 * Yields the rows of a split in batches.
 * @param warn receives a message for what is skipped or doubtful
 * @param onSkip is called for each title and repeated header
 */
export async function* readSplit(
  split: Split,
  options: InputOptions,
  read: ReadObject,
  warn: (message: string) => void,
  onSkip: () => void = () => {},
): AsyncGenerator<readonly unknown[]> {
  for (const file of split) {
    const { key, format } = file;
    try {
      const warnOfFile = (message: string): void => warn(`${key}: ${message}`);
      if (format === 'parquet') yield* readParquet(file, options, read);
      else {
        if (file.size === 0) warnOfFile('the file is empty');
        yield* TEXT_READERS[format](file, options, read, warnOfFile, onSkip);
      }
    } catch (error) {
      throw named(key, error);
    }
  }
}

function named(key: string, cause: unknown): unknown {
  const error = translated(cause);
  return error instanceof InputError ? invalidInput(key, error.message) : error;
}

export function invalidInput(key: string, problem: string): StreamsError {
  return new StreamsError('STREAMS_INVALID_INPUT', `${key}: ${problem}`);
}
