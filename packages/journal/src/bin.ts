#!/usr/bin/env node
/** The `ds-journal` command: inspects, tails, exports, imports and migrates a journal. */
import { createReadStream } from 'node:fs';
import { parseArgs } from 'node:util';
import { exportAll, importAll, read, streams } from './bin/commands.ts';
import { writeLines } from './bin/lines.ts';
import { openTarget } from './bin/open-target.ts';
import type { ReadOptions } from './journal.ts';

const USAGE = `usage: ds-journal COMMAND JOURNAL [options]

JOURNAL is the directory of a store, a postgres:// URL, or the ws:// URL of a process that serves
a journal (requires --node NAME and --key FILE). streams, read and export need no write access.

  streams  list the name, version and last append time of each stream
  read     print records as JSON Lines
  follow   like read, then print new records as they are appended
  export   print all records, checkpoints, sagas and read models; with a filter, like read
  import   restore an exported FILE, or standard input, into an empty journal
  migrate  create or upgrade the tables in PostgreSQL

  --stream NAME, --category NAME  read only this stream or category
  --after N    start after this position, or this version with --stream
  --since TIME start at this time, such as 2026-12-24 or 2026-12-24T18:00Z
  --reverse    newest first
  --limit N    read at most N records
  --schema NAME   the PostgreSQL schema (default: journal; sagas use saga)
  --with-keys     export the encryption keys of sealed fields too
  --journal-only  import without the saga index, read models and other data`;

const text = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;
const OPTIONS = {
  stream: text,
  category: text,
  after: text,
  since: text,
  reverse: flag,
  limit: text,
  node: text,
  key: text,
  schema: text,
  help: flag,
  'with-keys': flag,
  'journal-only': flag,
};

const COMMANDS = new Set(['streams', 'read', 'follow', 'export', 'import', 'migrate']);
/** `follow` would never see a new record in a read-only store. */
const READ_ONLY = new Set(['streams', 'read', 'export']);

const warn = (message: string): void => console.error(`warning: ${message}`);

run().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
});

async function run(): Promise<void> {
  const { values, positionals } = parseArgs({ allowPositionals: true, options: OPTIONS });
  const [command = '', place, file, ...more] = positionals;
  const isRight = COMMANDS.has(command) && place !== undefined && more.length === 0;
  if (values.help) return console.log(USAGE);
  if (!isRight || (file !== undefined && command !== 'import')) throw new Error(USAGE);
  const options = readOptions(values, command === 'follow');
  const access = { mayBegin: command === 'import', readOnly: READ_ONLY.has(command) };
  const target = await openTarget(place, { ...values, ...access });
  try {
    if (command === 'import') {
      const input = () => (file === undefined ? process.stdin : createReadStream(file));
      const isJournalOnly = values['journal-only'] === true;
      console.error(`${await importAll(target, input, { isJournalOnly, warn })} records`);
      return;
    }
    if (command === 'migrate') {
      if (target.migrate === undefined) throw new Error('migrate requires a postgres:// URL');
      await target.migrate();
      console.error('the tables are up to date');
      return;
    }
    const isFiltered = Object.values(options).some(
      (value) => value !== undefined && value !== false,
    );
    const isFullExport = command === 'export' && !isFiltered;
    const source = await target.open(isFullExport);
    const lines = isFullExport
      ? exportAll(source, { withKeys: values['with-keys'] === true, warn })
      : (command === 'streams' ? streams : read)(source.journal, options);
    await writeLines(lines, command === 'follow').catch((error: Error) => {
      // The reader of the pipe may exit early, as `head` does. For a backup, that is a failure.
      const { code } = (error.cause ?? {}) as { code?: string };
      if (code !== 'EPIPE' || isFullExport) throw error;
    });
  } finally {
    await target.close();
  }
}

function readOptions(
  { stream, category, after, since, reverse, limit }: Readonly<Record<string, unknown>>,
  follow: boolean,
): ReadOptions {
  // A non-numeric value is passed on unchanged, so that the validation error shows it.
  const number = (value: unknown): number =>
    (/^\d+$/.test(value as string) ? Number(value) : value) as number;
  return {
    stream: stream as string | undefined,
    category: category as string | undefined,
    after: number(after),
    sinceMs: since === undefined ? undefined : timeOf(since as string),
    reverse: reverse as boolean | undefined,
    limit: number(limit),
    follow,
  };
}

function timeOf(text: string): number {
  const ms = Date.parse(text);
  if (Number.isNaN(ms))
    throw new Error(`--since must be a date or time such as 2026-12-24, got '${text}'`);
  return ms;
}
