/**
 * `dskv import`: writes a file's records concurrently, with a progress bar and a checkpoint.
 *
 * Invariant: after a successful import, each key holds the value of its last record. Records with
 * the same key are written in file order, and those that a checkpoint covers are compared with the
 * store, because the checkpoint may stem from another store or from an earlier edit of the file.
 */

import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { addAbortSignal } from 'node:stream';
import { eitherSignal, parseExactJson, RepeatedKeys } from '@ds/internal';
import {
  type DataRecord,
  DecodedText,
  entryOfRecord,
  formatOfFile,
  type RecordFormat,
  type RecordsOptions,
  readRecords,
} from '@ds/internal/records';
import { escapeControls } from '@ds/internal/terminal';
import type { KvClient } from '../client/http-client.ts';
import { KvError } from '../errors.ts';
import { entryFromJson } from '../formats/json-codec.ts';
import { CheckpointFile, Watermark } from './checkpoint.ts';
import { InputError } from './exit-codes.ts';
import { Progress } from './progress.ts';

export interface ImportOptions {
  /** `-` means standard input. */
  readonly file: string;
  /** The column or field used as the key. Without it, the input must be `scan --json` output. */
  readonly key?: string;
  /** The column or field used as the value. @default the entire record, as JSON */
  readonly value?: string;
  readonly prefix: string;
  readonly format?: RecordFormat;
  /** Comma-separated column names. */
  readonly columns?: string;
  readonly encoding?: string;
  readonly concurrency: number;
  readonly restart?: true;
}

const CHECKPOINT_EVERY_MS = 1_000;
const STANDARD_INPUT = '-';

export async function runImport(
  client: KvClient,
  options: ImportOptions,
  signal: AbortSignal,
): Promise<void> {
  const { file, concurrency } = options;
  checkOptions(options);
  const size = file === STANDARD_INPUT ? undefined : await sizeOf(file);
  // A pipe cannot be read again, so it has no checkpoint.
  const checkpoint =
    size === undefined
      ? undefined
      : new CheckpointFile(`${file}.dskv-import`, identityOf(options, size), warn);
  const resumed = options.restart ? 0 : ((await checkpoint?.read()) ?? 0);
  if (resumed > 0) {
    warn(`resuming after ${resumed} records, which are written again only if the store differs`);
  }
  const watermark = new Watermark(0);
  const progress = new Progress();
  const failure = new AbortController();
  const stop = eitherSignal(signal, failure.signal);
  const text = new DecodedText(bytesOf(file, stop), {
    name: file === STANDARD_INPUT ? 'standard input' : file,
    encoding: options.encoding,
    option: '--encoding',
  });
  const running = new Set<Promise<void>>();
  const lastWriteByKey = new Map<string, Promise<void>>();
  const repeated = new RepeatedKeys();
  let number = 0;
  let skipped = 0;
  const onSkip = (): void => {
    skipped += 1;
  };
  const state = () => ({
    // The fraction of bytes read, scaled by the fraction of those records acknowledged.
    fraction: size && number && (text.bytesRead / size) * Math.min(1, watermark.done / number),
    records: watermark.done,
    skipped,
    retries: client.counters.retries,
  });
  const save = async (): Promise<void> => checkpoint?.write(Math.max(resumed, watermark.done));
  const write = async (index: number, line: number, { key, value }: Entry): Promise<void> => {
    try {
      stop.throwIfAborted();
      const stored = index < resumed ? await client.get(key, { signal: stop }) : undefined;
      if (!stored?.value.equals(value)) await client.put(key, value, { signal: stop });
      watermark.settle(index);
    } catch (error) {
      failure.abort(atRecord(index, line, error));
    }
  };
  const startWrite = (index: number, record: DataRecord): void => {
    const entry = entryAt(index, record, options);
    const id = entry.key.toString('latin1');
    repeated.add(id, () => `'${entry.key.toString().slice(0, 80)}' on line ${record.line}`);
    const writing: Promise<void> = (lastWriteByKey.get(id) ?? Promise.resolve())
      .then(() => write(index, record.line, entry))
      .finally(() => {
        running.delete(writing);
        if (lastWriteByKey.get(id) === writing) lastWriteByKey.delete(id);
      });
    running.add(writing);
    lastWriteByKey.set(id, writing);
  };
  let savedMs = performance.now();
  try {
    for await (const record of readRecords(text, { ...recordsOptions(options), onSkip })) {
      stop.throwIfAborted();
      startWrite(number, record);
      if (running.size >= concurrency) await Promise.race(running);
      number += 1;
      progress.update(state());
      if (performance.now() - savedMs >= CHECKPOINT_EVERY_MS) {
        savedMs = performance.now();
        await save();
      }
    }
    await Promise.all(running);
    stop.throwIfAborted();
  } catch (error) {
    await Promise.all(running);
    await save();
    progress.finish(state());
    // A failed write concerns an earlier record than a parse error does.
    throw stop.aborted ? stop.reason : error;
  }
  await checkpoint?.remove();
  progress.finish({ ...state(), fraction: size === undefined ? undefined : 1 });
  if (repeated.summary === undefined) return;
  warn(`keys are repeated, and each holds its last record: ${repeated.summary}`);
}

function warn(message: string): void {
  console.error(escapeControls(message));
}

/** The size of a regular file, or `undefined` for a pipe or a device. */
async function sizeOf(file: string): Promise<number | undefined> {
  try {
    const found = await stat(file);
    if (!found.isDirectory()) return found.isFile() ? found.size : undefined;
  } catch (error) {
    throw unreadable(file, error);
  }
  throw new InputError(`${file} is a directory`);
}

async function* bytesOf(file: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  try {
    yield* addAbortSignal(signal, file === STANDARD_INPUT ? process.stdin : createReadStream(file));
  } catch (error) {
    throw unreadable(file, error);
  }
}

function unreadable(file: string, error: unknown): InputError {
  return new InputError(`${file} cannot be read: ${(error as Error).message}`);
}

function checkOptions({ file, key, value, columns, format }: ImportOptions): void {
  if (key !== undefined) return;
  const usual = ['jsonl', 'json'].includes(format ?? formatOfFile(file));
  if (usual && value === undefined && columns === undefined) return;
  throw new InputError("--key is required: it names the column that becomes the entry's key");
}

function recordsOptions({ file, format, columns, key, value }: ImportOptions): RecordsOptions {
  return {
    format: format ?? formatOfFile(file),
    isFormatExplicit: format !== undefined,
    columns: columns?.split(','),
    key,
    value,
    warn,
    spelling: { key: '--key', columns: '--columns', csv: '--format csv', tsv: '--format tsv' },
  };
}

interface Entry {
  readonly key: Buffer;
  readonly value: Uint8Array;
}

function entryAt(index: number, record: DataRecord, options: ImportOptions): Entry {
  try {
    const { key, value } = entryOf(record, options);
    return { key: Buffer.concat([Buffer.from(options.prefix), key]), value };
  } catch (error) {
    throw atRecord(index, record.line, error);
  }
}

function entryOf(
  record: DataRecord,
  { key, value }: ImportOptions,
): { key: Uint8Array; value: Uint8Array } {
  if (key === undefined) return scannedEntry(record);
  return entryOfRecord(record, key, value);
}

function scannedEntry(record: DataRecord): { key: Uint8Array; value: Uint8Array } {
  try {
    return entryFromJson(parseExactJson(record.json));
  } catch (error) {
    if (error instanceof RangeError) throw new InputError(error.message);
    const text = "not the output of 'dskv scan --json'; for other records, --key must name the";
    throw new InputError(`${text} field that becomes the key`);
  }
}

/** Adds the position if the record, rather than the cluster, caused the error. */
function atRecord(index: number, line: number, error: unknown): unknown {
  const isUnusable =
    error instanceof InputError ||
    (error instanceof KvError && ['KV_BAD_REQUEST', 'KV_TOO_LARGE'].includes(error.code));
  return isUnusable ? new InputError(`line ${line}, record ${index + 1}: ${error.message}`) : error;
}

function identityOf(options: ImportOptions, size: number): string {
  const { key = null, value = null, prefix, columns = null } = options;
  return JSON.stringify([size, recordsOptions(options).format, key, value, prefix, columns]);
}
