/**
 * `dskv import`: writes a file's records concurrently, with a progress bar and a checkpoint.
 *
 * Invariant: the checkpoint covers only acknowledged writes.
 */

import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { eitherSignal } from '@ds/internal';
import type { KvClient } from '../client.ts';
import { KvError } from '../errors.ts';
import { entryFromJson } from '../json-codec.ts';
import { readCheckpoint, removeCheckpoint, Watermark, writeCheckpoint } from './checkpoint.ts';
import { InputError } from './exit-codes.ts';
import { Progress } from './progress.ts';
import { type DataRecord, type RecordFormat, readRecords } from './records.ts';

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
  const isFile = file !== STANDARD_INPUT;
  const size = isFile ? await sizeOf(file) : undefined;
  const checkpointPath = `${file}.dskv-import`;
  const identity = identityOf(options, size);
  const isRestart = options.restart === true || !isFile;
  const skip = isRestart ? 0 : await readCheckpoint(checkpointPath, identity);
  if (skip > 0) console.error(`resuming after ${skip} records (--restart starts over)`);
  const watermark = new Watermark(skip);
  const progress = new Progress(skip);
  const failure = new AbortController();
  const stop = eitherSignal(signal, failure.signal);
  const running = new Set<Promise<void>>();
  let bytesRead = 0;
  let number = 0;
  const state = () => ({
    // The fraction of bytes read, scaled by the fraction of those records acknowledged.
    fraction: size && number && (bytesRead / size) * Math.min(1, watermark.done / number),
    records: watermark.done,
    retries: client.counters.retries,
  });
  const save = async (): Promise<void> => {
    if (isFile) await writeCheckpoint(checkpointPath, { identity, done: watermark.done });
  };
  const write = async (number: number, record: DataRecord): Promise<void> => {
    try {
      const { key, value } = entryOf(record, options);
      await client.put(key, value, { signal: stop });
      watermark.settle(number);
    } catch (error) {
      failure.abort(isUnusable(error) ? atRecord(number, error) : error);
    }
  };
  const text = countedText(file, (bytes) => (bytesRead = bytes));
  let savedMs = performance.now();
  try {
    for await (const record of readRecords(text, recordsOptions(options))) {
      stop.throwIfAborted();
      if (number >= skip) {
        const writing: Promise<void> = write(number, record).finally(() => running.delete(writing));
        running.add(writing);
        if (running.size >= concurrency) await Promise.race(running);
      }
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
    throw error;
  }
  if (isFile) await removeCheckpoint(checkpointPath);
  progress.finish({ ...state(), fraction: isFile ? 1 : undefined });
}

async function sizeOf(file: string): Promise<number> {
  try {
    const found = await stat(file);
    if (!found.isDirectory()) return found.size;
  } catch (error) {
    throw new InputError(`${file} cannot be read: ${(error as Error).message}`);
  }
  throw new InputError(`${file} is a directory`);
}

/** Decodes the file as UTF-8. Invalid bytes throw instead of being replaced. */
async function* countedText(
  file: string,
  count: (bytes: number) => void,
): AsyncGenerator<string, void, undefined> {
  const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
  const decode = (bytes?: Uint8Array): string => {
    try {
      return decoder.decode(bytes, { stream: bytes !== undefined });
    } catch {
      throw new InputError(`${file} is not valid UTF-8: convert it first, for example with iconv`);
    }
  };
  let bytesRead = 0;
  for await (const chunk of file === STANDARD_INPUT ? process.stdin : createReadStream(file)) {
    bytesRead += (chunk as Buffer).length;
    count(bytesRead);
    yield decode(chunk as Buffer);
  }
  yield decode();
}

function checkOptions({ file, key, value, columns, format }: ImportOptions): void {
  if (key !== undefined) return;
  const usual = (format ?? formatOf(file)) === 'jsonl';
  if (usual && value === undefined && columns === undefined) return;
  throw new InputError("--key is required: it names the column that becomes the entry's key");
}

function recordsOptions({ file, format, columns }: ImportOptions) {
  return { format: format ?? formatOf(file), columns: columns?.split(',') };
}

function formatOf(file: string): RecordFormat {
  if (file === STANDARD_INPUT) return 'jsonl';
  const ending = /\.(jsonl|ndjson|csv|tsv)$/i.exec(file)?.[1]?.toLowerCase();
  if (ending === undefined) throw new InputError(`--format is required for ${file}`);
  return ending === 'ndjson' ? 'jsonl' : (ending as RecordFormat);
}

interface Entry {
  readonly key: Uint8Array;
  readonly value: string | Uint8Array;
}

function entryOf(record: DataRecord, { key, value, prefix }: ImportOptions): Entry {
  const start = Buffer.from(prefix);
  if (key === undefined) {
    const entry = scannedEntry(record);
    return { key: Buffer.concat([start, entry.key]), value: entry.value };
  }
  const field = fieldOf(record, key);
  if (field === '') throw new InputError(`'${key}' is empty`);
  const text = value === undefined ? JSON.stringify(record) : fieldOf(record, value);
  return { key: Buffer.concat([start, Buffer.from(field)]), value: text };
}

function scannedEntry(record: DataRecord): Entry {
  try {
    return entryFromJson(record);
  } catch {
    const text = "not the output of 'dskv scan --json'; for other records, --key must name the";
    throw new InputError(`${text} field that becomes the key`);
  }
}

function fieldOf(record: DataRecord, name: string): string {
  const field = Object.hasOwn(record, name) ? record[name] : undefined;
  if (typeof field === 'string') return field;
  if (typeof field === 'number' || typeof field === 'boolean') return String(field);
  const known = Object.keys(record).slice(0, 20).join(', ');
  throw new InputError(`there is no '${name}' field; the fields are: ${known}`);
}

/** Whether the record, rather than the cluster, caused the error. */
function isUnusable(error: unknown): error is Error {
  if (error instanceof InputError) return true;
  return error instanceof KvError && ['KV_BAD_REQUEST', 'KV_TOO_LARGE'].includes(error.code);
}

function atRecord(number: number, { message }: Error): InputError {
  return new InputError(`record ${number + 1}: ${message}`);
}

function identityOf(options: ImportOptions, size: number | undefined): string {
  const { key = null, value = null, prefix, columns = null } = options;
  return JSON.stringify([size, recordsOptions(options).format, key, value, prefix, columns]);
}
