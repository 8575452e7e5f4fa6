#!/usr/bin/env node
/** The `ds-journal` command: inspects, tails, exports and imports a journal. */
import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { importLines, read, streams } from './bin/commands.ts';
import { openTarget } from './bin/open-target.ts';
import type { ReadOptions } from './journal.ts';

const USAGE = `usage: ds-journal COMMAND JOURNAL [options]

JOURNAL is the directory of a store that no process has open, a postgres:// URL, or the ws:// URL
of a process that serves a journal (requires --node NAME and --key FILE).

  streams  list the name, version and last append time of each stream
  read     print records as JSON Lines
  follow   like read, then print new records as they are appended
  export   alias of read; redirect the output to a file
  import   append an exported FILE, or standard input, to an empty journal

  --stream NAME, --category NAME  read only this stream or category
  --after N    start after this position, or this version with --stream
  --since TIME start at this time, such as 2026-12-24 or 2026-12-24T18:00Z
  --reverse    newest first
  --limit N    read at most N records`;

const text = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;
const OPTIONS = {
  ...{ stream: text, category: text, after: text, since: text, reverse: flag, limit: text },
  ...{ node: text, key: text, help: flag },
};

const COMMANDS = new Set(['streams', 'read', 'follow', 'export', 'import']);

// The reader of the pipe may exit early, as `head` does.
process.stdout.on('error', () => process.exit());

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
  const target = await openTarget(place, { ...values, mayBegin: command === 'import' });
  try {
    if (command === 'import') {
      const count = await importLines(target.journal, linesOf(file));
      console.error(`${count} records`);
      return;
    }
    const lines = command === 'streams' ? streams : read;
    for await (const line of lines(target.journal, options)) {
      // Backpressure from standard output.
      if (!process.stdout.write(`${line}\n`)) await drained();
    }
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

/** Opens the file lazily, because Node drops lines that are emitted before iteration starts. */
async function* linesOf(file: string | undefined): AsyncGenerator<string> {
  yield* createInterface({ input: file === undefined ? process.stdin : createReadStream(file) });
}

function timeOf(text: string): number {
  const ms = Date.parse(text);
  if (Number.isNaN(ms))
    throw new Error(`--since must be a date or time such as 2026-12-24, got '${text}'`);
  return ms;
}

function drained(): Promise<void> {
  return new Promise((resolve) => process.stdout.once('drain', () => resolve()));
}
