/** The commands that query, count, export and import the entries of a store. */
import {
  encodingOption,
  integerFrom,
  note,
  syncOutput,
  writeAll,
  writeOut,
} from '@ds/internal/command';
import { printableJson } from '@ds/internal/terminal';
import { type Command, Option } from 'commander';
import type { DataEntry, IndexBound } from '../admin/data-operations.ts';
import { indexKeyOf } from '../admin/index-keys.ts';
import { CSV_HEADER, csvLine, jsonLine } from './export-format.ts';
import type { ImportOptions } from './import.ts';
import { action, type Session } from './session.ts';
import { entryJson, entryLine } from './terminal.ts';

interface QueryOptions extends Partial<Record<IndexBound, string>> {
  readonly limit?: number;
  readonly reverse?: true;
  readonly keysOnly?: true;
  readonly count?: true;
}

const BOUNDS = ['eq', 'prefix', 'gt', 'gte', 'lt', 'lte'] as const;

export function addDataCommands(program: Command): void {
  program
    .command('query <store> <index>')
    .description(
      `Prints the records of an index. A key is JSON, such as 36, '"36"' or '["Oslo",36]', or else text.`,
    )
    .option('--eq <key>', 'only this index key')
    .option('--prefix <key>', 'only index keys that start with this text, or these parts')
    .option('--gt <key>', 'exclusive lower bound')
    .option('--gte <key>', 'inclusive lower bound')
    .option('--lt <key>', 'exclusive upper bound')
    .option('--lte <key>', 'inclusive upper bound')
    .option('--reverse', 'in descending order')
    .option('--limit <count>', 'at most this many records', integerFrom(1))
    .option('--keys-only', 'omit the values')
    .option('--count', 'print only the number of matches')
    .action(action(query));
  program
    .command('count <store>')
    .description('Counts the keys, by reading them all on the member.')
    .option('--prefix <text>', 'only keys that start with it')
    .action(
      action(async (session, store: string, { prefix = '' }: { prefix?: string }) => {
        const range = { store, prefix: Buffer.from(prefix).toString('base64') };
        const count = await session.client.call('count', range, { isLong: true });
        await session.print({ count }, `${count}\n`);
      }),
    );
  program
    .command('export <store>')
    .description('Writes the keys, values and TTLs to standard output.')
    .option('--prefix <text>', 'only keys that start with it')
    .addOption(new Option('--format <format>').choices(['jsonl', 'csv']).default('jsonl'))
    .action(action(exportEntries));
  program
    .command('import <store> <file>')
    .description("Writes an export, or with --key any records. The file '-' is standard input.")
    .option('--key <field>', 'the column or field that becomes the key')
    .option('--value <field>', 'the one that becomes the value (default: the record, as JSON)')
    .option('--prefix <text>', 'put it before each key')
    .option('--columns <names>', 'comma-separated column names, for a file without a header')
    .addOption(encodingOption())
    .addOption(
      new Option('--format <format>', '(default: by the extension)').choices([
        'jsonl',
        'json',
        'csv',
        'tsv',
      ]),
    )
    .action(
      action(async (session, store: string, file: string, options: ImportOptions) => {
        // No other command needs the parser of CSV.
        const { importFile } = await import('./import.ts');
        await importFile(session, store, file, options);
      }),
    );
}

async function query(
  session: Session,
  store: string,
  index: string,
  options: QueryOptions,
): Promise<void> {
  const { limit, reverse, keysOnly, count: countOnly } = options;
  const given = BOUNDS.filter((bound) => options[bound] !== undefined);
  const bounds = given.map((bound) => [bound, indexKeyOf(options[bound]!)] as const);
  const onEntry = (entry: DataEntry): Promise<void> => {
    if (!session.isJson) return writeOut(entryLine(entry, keysOnly ? 'keys' : 'text'));
    const { key, value } = entryJson(entry);
    const { indexKey, expiresAtMs } = entry;
    return writeOut(
      `${printableJson(keysOnly ? { key } : { key, value, indexKey, expiresAtMs })}\n`,
    );
  };
  const request = { store, index, ...Object.fromEntries(bounds), limit, reverse, countOnly };
  const count = await session.client.call('query', request, { isLong: true, onEntry });
  if (countOnly) await session.print({ count }, `${count}\n`);
  const [bound, number] = bounds.find(([, key]) => typeof key === 'number') ?? [];
  if (count > 0 || bound === undefined || session.isJson) return;
  note(`${number} was taken as a number; for the text, pass --${bound} '"${options[bound]}"'`);
}

async function exportEntries(
  session: Session,
  store: string,
  { prefix = '', format }: { readonly prefix?: string; readonly format: 'jsonl' | 'csv' },
): Promise<void> {
  session.aftermath = 'the export is incomplete';
  let header = format === 'csv' ? CSV_HEADER : '';
  let conflicts = 0;
  const onEntry = async (entries: readonly DataEntry[]): Promise<void> => {
    conflicts += entries.filter(({ siblings }) => siblings !== undefined).length;
    await writeAll(header + entries.map(format === 'csv' ? csvLine : jsonLine).join(''));
    header = '';
  };
  const range = { store, prefix: Buffer.from(prefix).toString('base64') };
  await session.client.call('export', range, { isLong: true, onEntry });
  syncOutput();

  if (conflicts === 0) return;
  note(
    `${conflicts} keys have concurrent values; an import writes the newest, and a backup keeps all`,
  );
}
