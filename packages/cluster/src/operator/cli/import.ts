/**
 * `ds-cluster import`. A regular file is read twice, so that a malformed record is found before
 * anything is written. Pages are written one after another, and can be repeated.
 *
 * Invariant: after a successful import, each key holds the value of its last record.
 */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { addAbortSignal } from 'node:stream';
import { RepeatedKeys } from '@ds/internal';
import { note } from '@ds/internal/command';
import {
  type DataRecord,
  DecodedText,
  entryOfRecord,
  formatOfFile,
  InputError,
  type RecordFormat,
  type RecordsOptions,
  readRecords,
} from '@ds/internal/records';
import { escapeControls } from '@ds/internal/terminal';
import { wireError } from '../admin/admin-protocol.ts';
import type { ImportedEntry } from '../admin/data-operations.ts';
import { CommandError, explain, invalid } from './exit-codes.ts';
import { type Exported, parseExported } from './export-format.ts';
import type { Session } from './session.ts';
import { linesOf } from './terminal.ts';

export interface ImportOptions {
  /** Without it, the file must be an export. */
  readonly key?: string;
  readonly value?: string;
  readonly prefix?: string;
  readonly columns?: string;
  readonly format?: RecordFormat;
  readonly encoding?: string;
}

const PAGE_ENTRIES = 512;
const PAGE_CHARACTERS = 2 ** 20;

const warn = (message: string): void => note(escapeControls(message));

export async function importFile(
  session: Session,
  store: string,
  file: string,
  options: ImportOptions,
): Promise<void> {
  const { client, signal } = session;
  if (options.key === undefined && (options.value ?? options.columns) !== undefined) {
    throw invalid('--value and --columns require --key');
  }
  const aftermath = 'some records may have been written, and the import can be repeated';
  const page = new Map<string, ImportedEntry>();
  const repeated = new RepeatedKeys();
  let [records, expired, characters, hasWritten] = [0, 0, 0, false];
  let skipped = 0;
  const onSkip = (): void => {
    skipped += 1;
  };
  const flush = async (): Promise<void> => {
    hasWritten = true;
    session.aftermath = aftermath;
    const entries = [...page.values()];
    expired += await client.call('import', { store, entries }, { isLong: true });
    page.clear();
    characters = 0;
  };
  session.aftermath = 'nothing was written';
  try {
    // Finds a wrong token or store, and a missing quorum, before a large file is read.
    await client.call('import', { store, entries: [] });
    if (file !== '-' && (await stat(file).catch(unreadable)).isFile()) {
      for await (const _ of entriesOf(file, options, {}, signal));
    }
    for await (const entry of entriesOf(file, options, { warn, onSkip }, signal)) {
      const { key, value, line } = entry;
      const shown = (): string => Buffer.from(key, 'base64').toString().slice(0, 80);
      repeated.add(key, () => `'${shown()}' on line ${line}`);
      page.set(key, entry);
      records += 1;
      characters += key.length + value.length;
      if (page.size >= PAGE_ENTRIES || characters >= PAGE_CHARACTERS) await flush();
    }
    if (page.size > 0) await flush();
  } catch (cause) {
    signal.throwIfAborted();
    const error = cause instanceof InputError ? invalid(cause.message, cause) : cause;
    if (!hasWritten) throw error;
    // The exit code 2 promises that nothing was changed.
    const { code, message } = wireError(error);
    const own = explain(error).exitCode === 2 ? 'IMPORT_INCOMPLETE' : code;
    throw new CommandError(own, `${message}; ${aftermath}`, { cause });
  }
  if (repeated.summary)
    warn(`keys are repeated, and each holds its last record: ${repeated.summary}`);
  const imported = records - expired;
  const leftOut = expired === 0 ? '' : `, and left out ${expired} whose TTL has passed`;
  const notRecords = skipped === 0 ? '' : `; skipped ${skipped} title, header or empty rows`;
  const text = linesOf(`imported ${imported} records into ${store}${leftOut}${notRecords}`);
  await session.print({ imported, expired, skipped }, text);
}

function unreadable(cause: Error): never {
  throw invalid(`cannot read the file: ${cause.message}`, cause);
}

async function* bytesOf(file: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  try {
    yield* addAbortSignal(signal, file === '-' ? process.stdin : createReadStream(file));
  } catch (error) {
    unreadable(error as Error);
  }
}

async function* entriesOf(
  file: string,
  options: ImportOptions,
  listeners: Pick<RecordsOptions, 'warn' | 'onSkip'>,
  signal: AbortSignal,
): AsyncGenerator<ImportedEntry> {
  const format = options.format ?? formatOfFile(file);
  const text = new DecodedText(bytesOf(file, signal), {
    name: file === '-' ? 'standard input' : file,
    encoding: options.encoding,
    option: '--encoding',
  });
  const records = readRecords(text, {
    format,
    isFormatExplicit: options.format !== undefined,
    columns: options.columns?.split(','),
    // The header of an export is recognised by its first column.
    key: options.key ?? 'key',
    value: options.value,
    ...listeners,
    spelling: { key: '--key', columns: '--columns', csv: '--format csv', tsv: '--format tsv' },
  });
  const prefix = Buffer.from(options.prefix ?? '');
  for await (const record of records) {
    const { key, value, expiresAtMs } = entryAt(record, options, format);
    yield {
      key: Buffer.concat([prefix, key]).toString('base64'),
      value: value.toString('base64'),
      expiresAtMs,
      line: record.line,
    };
  }
}

function entryAt(record: DataRecord, options: ImportOptions, format: RecordFormat): Exported {
  try {
    if (options.key !== undefined) return entryOfRecord(record, options.key, options.value);
    const exported = parseExported(JSON.parse(record.json), format === 'csv' || format === 'tsv');
    if (exported !== undefined) return exported;
    throw new InputError(
      "not a record of 'ds-cluster export'; for other records, --key must name the field that becomes the key",
    );
  } catch (error) {
    const isOfFile = error instanceof InputError || error instanceof RangeError;
    throw isOfFile ? invalid(`line ${record.line}: ${error.message}`) : error;
  }
}
