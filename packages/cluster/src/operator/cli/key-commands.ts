/** The commands that read and write the keys of a store. */

import { addAbortSignal } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { integerFrom, note, writeOut } from '@ds/internal/command';
import { printable } from '@ds/internal/terminal';
import type { Command } from 'commander';
import type { WireEntry } from '../admin/cluster-operations.ts';
import { addDataCommands } from './data-commands.ts';
import { CommandError } from './exit-codes.ts';
import { action, type Session } from './session.ts';
import { entryJson, entryLine } from './terminal.ts';

interface ScanOptions {
  readonly prefix?: string;
  readonly limit?: number;
  readonly keysOnly?: true;
}

export function addKeyCommands(program: Command): void {
  program
    .command('get <store> <key>')
    .description('Prints a value: byte for byte, or escaped on a terminal.')
    .action(action(get));
  program
    .command('put <store> <key> <value>')
    .description("Writes a value, or with '-' standard input.")
    .action(action(put));
  program
    .command('delete <store> <key>')
    .description('Deletes a key.')
    .action(
      action(async (session, store: string, key: string) => {
        await session.client.call('delete', { store, key: base64(key) });
        await session.print({ deleted: key }, '');
      }),
    );
  program
    .command('scan <store>')
    .description('Prints one line per key, in order: the key and its values, separated by tabs.')
    .option('--prefix <text>', 'only keys that start with it')
    .option('--limit <count>', 'at most this many keys', integerFrom(1))
    .option('--keys-only', 'omit the values')
    .action(action(scan));
  addDataCommands(program);
}

async function get(session: Session, store: string, key: string): Promise<void> {
  const entry = await session.client.call('get', { store, key: base64(key) });
  if (entry === null) throw new CommandError('NOT_FOUND', `store '${store}' has no key '${key}'`);
  const value = Buffer.from(entry.value!, 'base64');
  await session.print(entryJson(entry), process.stdout.isTTY ? `${printable(value)}\n` : value);
  if (entry.siblings && !session.isJson) {
    note(`the key has ${entry.siblings.length} concurrent values; --json prints all`);
  }
}

async function put(session: Session, store: string, key: string, text: string): Promise<void> {
  const { client } = session;
  const value =
    text === '-'
      ? (await buffer(addAbortSignal(session.signal, process.stdin))).toString('base64')
      : base64(text);
  await session.print(
    { version: await client.call('put', { store, key: base64(key), value }) },
    '',
  );
}

async function scan(session: Session, store: string, options: ScanOptions): Promise<void> {
  const { prefix = '', limit, keysOnly } = options;
  const onEntry = (entry: WireEntry): Promise<void> => {
    if (!session.isJson) return writeOut(entryLine(entry, keysOnly ? 'keys' : 'text'));
    const { key } = entryJson(entry);
    return keysOnly ? session.print({ key }, '') : writeOut(entryLine(entry, 'json'));
  };
  await session.client.call(
    'scan',
    { store, prefix: base64(prefix), limit },
    { isLong: true, onEntry },
  );
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
