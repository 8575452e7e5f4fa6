/** Defines the `dskv` commands, options and help. The sibling files implement the larger ones. */
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import {
  createProgram as emptyProgram,
  encodingOption,
  integerFrom,
  writeOut,
} from '@ds/internal/command';
import { type Command, Option } from 'commander';
import { KvClient, type WriteCallOptions } from '../client/http-client.ts';
import { KvError } from '../errors.ts';
import { type RestoreOptions, runBackup, runRestore } from './backup.ts';
import { EXIT_CODES } from './exit-codes.ts';
import { type ImportOptions, runImport } from './import.ts';
import { printEntry, printLine, printMembers, printStatus } from './output.ts';

const DEFAULT_ENDPOINTS = 'http://127.0.0.1:7101,http://127.0.0.1:7102,http://127.0.0.1:7103';

const EXAMPLES = `
Examples:
  dskv put greeting hello                     write a value
  dskv get greeting                           read it back, from any node
  dskv put greeting hi --if-version 12        only if its version is still 12
  dskv put lock mine --if-absent              only if the key does not exist
  cat photo.jpg | dskv put photos/1 -         a value from standard input, any bytes
  dskv scan --prefix photos/ --keys-only      list keys
  dskv import cities.tsv --key geonameid      one entry per line, with a progress bar
  dskv backup monday.backup                   a point-in-time backup
  dskv restore monday.backup                  restore it into an empty store
  dskv status                                 roles and log positions of all nodes
  dskv add-node n4                            add a node that was started with --join
  dskv transfer n2                            transfer leadership to n2
  DSKV_ENDPOINTS=http://10.0.0.1:7101 dskv get greeting

${EXIT_CODES}`;

const positive = integerFrom(1);

interface GlobalOptions {
  readonly endpoints: string;
  readonly timeout: number;
  readonly token?: string;
  readonly ca?: string;
}

interface ConditionOptions {
  readonly ifVersion?: number;
  readonly ifExists?: true;
  readonly ifAbsent?: true;
}

/** Builds the command tree. Errors are thrown; it never exits the process. */
export function createProgram(): Command {
  const program = emptyProgram(
    'dskv',
    'Reads and writes a linearizable, replicated key-value store.',
    'commander',
  )
    .helpCommand(true)
    .addOption(
      new Option('-e, --endpoints <urls>', 'comma-separated node URLs; any node can serve')
        .env('DSKV_ENDPOINTS')
        .default(DEFAULT_ENDPOINTS),
    )
    .addOption(
      new Option('--token <secret>', "a secret from the nodes' token file").env('DSKV_TOKEN'),
    )
    .addOption(new Option('--ca <file>', 'CA certificate for https:// nodes').env('DSKV_CA'))
    .option('--timeout <ms>', 'timeout per request, including retries', positive, 15_000)
    .addHelpText('after', EXAMPLES);
  addReads(program);
  addWrites(program);
  addImport(program);
  addBackup(program);
  addStatus(program);
  addMembers(program);
  addTransfer(program);
  return program;
}

function addReads(program: Command): void {
  program
    .command('get <key>')
    .description('Prints the value, byte for byte.')
    .option('--stale', "read one node's local state, without a quorum")
    .option('--json', 'print { key, value, version } instead')
    .addHelpText(
      'after',
      '\nExamples:\n  dskv get photos/1 > photo.jpg\n  dskv get greeting --json\n',
    )
    .action(async (key: string, options: { stale?: true; json?: true }) => {
      await withClient(program, async (client, signal) => {
        const consistency = options.stale ? 'stale' : 'linearizable';
        const found = await client.get(key, { consistency, signal });
        if (found === undefined) throw new KvError('KV_NOT_FOUND', `key '${key}' not found`);
        if (options.json) return printEntry({ key: Buffer.from(key), ...found }, 'json');
        await writeOut(found.value);
      });
    });
  program
    .command('scan')
    .description('Lists entries in key order.')
    .option('-p, --prefix <text>', 'only keys with this prefix')
    .option('-a, --after <key>', 'only keys after this one')
    .option('-n, --limit <count>', 'maximum number of entries', positive)
    .option('--stale', "read one node's local state, without a quorum")
    .option('--keys-only', 'print only the keys')
    .option('--json', 'print one JSON object per line')
    .addHelpText(
      'after',
      '\nExamples:\n  dskv scan -p user/ -n 10\n' +
        '  dskv scan -p user/ --json > users.jsonl      dskv import users.jsonl writes them back\n\n' +
        "Concurrent writes may or may not appear; 'dskv backup' takes a consistent snapshot.\n",
    )
    .action(async (options: ScanOptions) => {
      await withClient(program, async (client, signal) => {
        const { limit = Number.POSITIVE_INFINITY, prefix, after } = options;
        const form = options.json ? 'json' : options.keysOnly ? 'keys' : 'text';
        const consistency = options.stale ? 'stale' : 'linearizable';
        const pageSize = Math.min(limit, 500);
        let count = 0;
        for await (const entry of client.scan({ prefix, after, consistency, pageSize, signal })) {
          await printEntry(entry, form);
          if (++count >= limit) break;
        }
      });
    });
}

interface ScanOptions {
  readonly prefix?: string;
  readonly after?: string;
  readonly limit?: number;
  readonly stale?: true;
  readonly keysOnly?: true;
  readonly json?: true;
}

function addWrites(program: Command): void {
  withConditions(program.command('put <key> <value>'))
    .description('Writes a value and prints its version. The value "-" reads standard input.')
    .addHelpText(
      'after',
      '\nExamples:\n  dskv put greeting hello\n  dskv put photos/1 - < photo.jpg\n',
    )
    .action(async (key: string, value: string, options: ConditionOptions) => {
      const bytes = value === '-' ? await buffer(process.stdin) : value;
      await withClient(program, async (client, signal) => {
        const { version } = await client.put(key, bytes, { ...conditionOf(options), signal });
        await writeOut(`${version}\n`);
      });
    });
  withConditions(program.command('delete <key>'))
    .description('Deletes a key; exits with 1 if it did not exist.')
    .action(async (key: string, options: ConditionOptions) => {
      await withClient(program, async (client, signal) => {
        const { deleted } = await client.delete(key, { ...conditionOf(options), signal });
        if (!deleted) throw new KvError('KV_NOT_FOUND', `key '${key}' not found`);
      });
    });
}

function addImport(program: Command): void {
  program
    .command('import <file>')
    .description(
      "Imports the output of 'dskv scan --json' from a file, or from standard input with '-'.\n" +
        'Also imports JSON lines, a JSON array, CSV or TSV, one entry per record: --key names the key\n' +
        'column, and the value is the record as JSON or the column named by --value.\n' +
        'An interrupted import resumes when it is run again.',
    )
    .option('-k, --key <column>', 'the column or field that becomes the key')
    .option('-v, --value <column>', 'store only this column instead of the entire record')
    .option('-p, --prefix <text>', 'prepend this to every key', '')
    .addOption(
      new Option(
        '-f, --format <format>',
        'input format (default: from the file extension)',
      ).choices(['jsonl', 'json', 'csv', 'tsv']),
    )
    .option('--columns <names>', 'comma-separated column names, for a file without a header')
    .addOption(encodingOption())
    .option('-c, --concurrency <count>', 'maximum concurrent writes', positive, 64)
    .option('--restart', 'start from the first record instead of resuming')
    .addHelpText(
      'after',
      '\nExamples:\n  dskv import backup.jsonl\n' +
        '  dskv scan --json | dskv -e http://10.0.0.9:7101 import -\n' +
        '  dskv import users.jsonl --key id --prefix user/\n' +
        '  dskv import cities.tsv --key 0 --columns 0,name,country --concurrency 128\n',
    )
    .action(async (file: string, options: Omit<ImportOptions, 'file'>) => {
      await withClient(program, (client, signal) =>
        runImport(client, { ...options, file }, signal),
      );
    });
}

function addBackup(program: Command): void {
  program
    .command('backup <file>')
    .description(
      'Writes a point-in-time backup to a file while the store keeps serving.\n' +
        'The file is read back and its digest verified before it is renamed into place.',
    )
    .addHelpText('after', '\nExample:\n  dskv backup monday.backup\n')
    .action(async (file: string) => {
      await withClient(program, (client, signal) => runBackup(client, file, signal));
    });
  program
    .command('restore <file>')
    .description(
      'Verifies a backup, writes it into a running store, and reads it back to compare.\n' +
        'Keys get new versions. Stop all writers first.',
    )
    .option('--replace', 'allow a non-empty store, and delete keys that are not in the backup')
    .addHelpText('after', '\nExample:\n  dskv restore monday.backup --replace\n')
    .action(async (file: string, options: RestoreOptions) => {
      await withClient(program, (client, signal) => runRestore(client, file, options, signal));
    });
}

function addStatus(program: Command): void {
  program
    .command('status')
    .description(
      "Shows every node's role, term, log positions and latency. Exits with 3 without a leader.",
    )
    .option('--json', "print the nodes' status documents")
    .action(async (options: { json?: true }) => {
      await withClient(program, async (client, signal) => {
        const { endpoints } = program.opts<GlobalOptions>();
        await printStatus(
          endpoints.split(','),
          await client.status({ signal }),
          options.json === true,
        );
      });
    });
}

function addMembers(program: Command): void {
  program
    .command('add-node <name>')
    .description(
      'Adds a node that was started with --join. It catches up, then becomes a voter.\n' +
        'Prints the members. Idempotent.',
    )
    .option('--learner', 'replicate to the node without giving it a vote')
    .addHelpText('after', '\nExample:\n  dskv add-node n4\n')
    .action(async (name: string, options: { learner?: true }) => {
      await withClient(program, async (client, signal) => {
        const as = options.learner ? 'learner' : 'voter';
        await printMembers(await addMember(client, name, as, signal));
      });
    });
  program
    .command('remove-node <name>')
    .description('Removes a node permanently and prints the remaining members.')
    .action(async (name: string) => {
      await withClient(program, async (client, signal) => {
        await printMembers(await client.changeMember(name, 'removed', { signal }));
      });
    });
}

function addTransfer(program: Command): void {
  program
    .command('transfer [name]')
    .description(
      'Transfers leadership to the named node or the most up-to-date follower, for example before\n' +
        'restarting the leader. Writes pause briefly and none is lost.',
    )
    .addHelpText('after', '\nExample:\n  dskv transfer n2\n')
    .action(async (name: string | undefined) => {
      await withClient(program, async (client, signal) => {
        const leader = await client.transferLeadership(name, { signal });
        await printLine(`${leader ?? 'another node'} is the leader`);
      });
    });
}

/** Retries while the node catches up, which may take longer than one request. */
async function addMember(
  client: KvClient,
  name: string,
  as: 'voter' | 'learner',
  signal: AbortSignal,
): Promise<{ members: string[]; voters: string[] }> {
  for (;;) {
    try {
      return await client.changeMember(name, as, { signal });
    } catch (error) {
      if (!(error instanceof KvError && error.code === 'KV_UNCERTAIN')) throw error;
      const where = "'dskv status' shows its progress and any problem";
      console.error(`${name} is still catching up: ${where}. Ctrl-C stops waiting`);
    }
  }
}

function withConditions(command: Command): Command {
  return command
    .addOption(
      new Option('--if-version <version>', 'only if the key has this version')
        .argParser(positive)
        .conflicts(['ifExists', 'ifAbsent']),
    )
    .addOption(new Option('--if-exists', 'only if the key exists').conflicts('ifAbsent'))
    .option('--if-absent', 'only if the key does not exist');
}

function conditionOf({ ifVersion, ifExists, ifAbsent }: ConditionOptions): WriteCallOptions {
  return { ifVersion, ifExists: ifExists ?? (ifAbsent ? false : undefined) };
}

/** Runs `work` with a client that is closed afterwards. Ctrl-C aborts the signal. */
async function withClient(
  program: Command,
  work: (client: KvClient, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const options = program.opts<GlobalOptions>();
  const interrupt = new AbortController();
  const abort = (): void => interrupt.abort();
  process.once('SIGINT', abort);
  try {
    await using client = openClient(options);
    await work(client, interrupt.signal);
  } finally {
    process.off('SIGINT', abort);
  }
}

function openClient({ endpoints, timeout: timeoutMs, token, ca: file }: GlobalOptions): KvClient {
  try {
    const ca = file === undefined ? undefined : readFileSync(file, 'utf8');
    const nodes = endpoints.split(',');
    return new KvClient({ endpoints: nodes, timeoutMs, maxSockets: 256, token, ca });
  } catch (error) {
    throw new KvError('KV_BAD_REQUEST', (error as Error).message);
  }
}
