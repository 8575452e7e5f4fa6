/** `ds-raft backup`, `verify` and `restore`. Like `inspect`, they spare this package a dependency on commander. */
import { createReadStream, statSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { eitherSignal } from '@ds/internal';
import { note, OutputError, Progress, writeOut } from '@ds/internal/command-output';
import { replaceFile } from '@ds/internal/replace-file';
import { escapeControls } from '@ds/internal/terminal';
import { type RaftBackupInfo, verifyRaftBackup } from '../backup/backup-format.ts';
import { restoreRaftBackup } from '../backup/restore.ts';
import { type BackupRaftGroupOptions, backupRaftGroup } from '../backup/take-backup.ts';
import { messageOf } from '../errors.ts';

/** Resolves with the lines to print. */
type Command = (args: string[]) => Promise<string[]>;

export const BACKUP_COMMANDS: ReadonlyMap<string | undefined, Command> = new Map([
  ['backup', backUp],
  ['verify', verify],
  ['restore', restore],
]);

class UsageError extends Error {}

/** Sets the exit code 2 for invalid arguments, and 1 for any other failure. Never rejects. */
export async function runBackupCommand(
  command: Command,
  args: string[],
  usage: string,
): Promise<void> {
  // The callback of each write gets the same error.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  try {
    const wantsHelp = args.includes('--help') || args.includes('-h');
    const lines = wantsHelp ? [usage] : (await command(args)).map(escapeControls);
    await writeOut(`${lines.join('\n')}\n`);
  } catch (error) {
    if (error instanceof OutputError && error.code === 'OUTPUT_CLOSED') return;
    note(messageOf(error));
    if (error instanceof UsageError) console.error(usage);
    process.exitCode = error instanceof UsageError ? 2 : 1;
  }
}

async function backUp(args: string[]): Promise<string[]> {
  const { file, connect } = parse(args, ['file'], ['connect']);
  checkRegularFile(file);
  const options = await connectWith(connect);

  // An interrupt must remove the partial file.
  const interrupt = new AbortController();
  const abort = (): void => interrupt.abort(new Error(`interrupted; ${file} is unchanged`));
  process.once('SIGINT', abort).once('SIGTERM', abort);

  try {
    const signal = eitherSignal(options.signal, interrupt.signal);
    const chunks = withProgress('received', backupRaftGroup({ ...options, signal }));
    let info!: RaftBackupInfo;
    await replaceFile(file, chunks, async (partialPath) => {
      info = await verifyRaftBackup(read('verified', partialPath));
    });
    return [`${file} holds ${describe(info)}; checksums verified`];
  } catch (cause) {
    if (Object(cause).syscall === undefined) throw cause;
    throw new Error(`cannot write ${file}: ${messageOf(cause)}`, { cause });
  } finally {
    await options.transport.close();
  }
}

/** This package knows no transport, so a module of the user's opens it. */
async function connectWith(module: string): Promise<BackupRaftGroupOptions> {
  const { default: connect } = await import(pathToFileURL(module).href);
  const options = typeof connect === 'function' ? await connect() : connect;
  if (typeof options?.transport?.close === 'function') return options;
  throw new Error(
    `the default export of ${module} must be a function that returns { members, transport }`,
  );
}

async function verify(args: string[]): Promise<string[]> {
  const { file } = parse(args, ['file'], []);
  checkRegularFile(file);
  const info = await verifyRaftBackup(read('verified', file));
  return [`${file} holds ${describe(info)}; checksums verified`];
}

async function restore(args: string[]): Promise<string[]> {
  const given = parse(
    args,
    ['file', 'directory'],
    ['self', 'members'],
    ['cluster-id', 'skip-indexes'],
  );
  const { file, directory, self, 'cluster-id': clusterId, 'skip-indexes': skip } = given;
  const members = given.members.split(',').map((id) => id.trim());
  // etcd's --initial-cluster takes `id=url`, which would here be a voter that never starts.
  if (members.some((id) => id === '' || /=\w+:\/\//.test(id))) {
    throw new UsageError(
      `--members must be ids without addresses, with one comma between them, as in a,b,c; got '${given.members}'`,
    );
  }
  if (!members.includes(self)) {
    throw new UsageError(`--members must include '${self}', got '${given.members}'`);
  }
  if (skip !== undefined && !/^\d+$/.test(skip)) {
    throw new UsageError(`--skip-indexes must be an integer of at least 0, got '${skip}'`);
  }
  checkRegularFile(file);

  const passes = ['verified', 'restored'];
  const info = await restoreRaftBackup({
    read: () => read(passes.shift()!, file),
    directory,
    self,
    members,
    clusterId,
    skipIndexes: skip === undefined ? undefined : Number(skip),
  });

  const others = members.filter((id) => id !== self).join(', ');
  const rest = others && `, and ${others} with empty directories. Do not restore on their hosts`;
  return [`${directory} holds ${describe(info)}, as a new group`, `Start ${self} on it${rest}.`];
}

/** Returns the operands and the options' values by name. */
function parse<Required extends string, Optional extends string = never>(
  args: string[],
  operands: Required[],
  required: Required[],
  optional: Optional[] = [],
): Record<Required, string> & Partial<Record<Optional, string>> {
  const flags = [...required, ...optional].map((name) => [name, { type: 'string' }] as const);
  try {
    const options = Object.fromEntries(flags);
    const { values, positionals } = parseArgs({ args, options, allowPositionals: true });
    if (positionals.length !== operands.length) {
      throw new Error(
        `expected ${operands.join(' and ').toUpperCase()}, got [${positionals.join(', ')}]`,
      );
    }
    const missing = required.find((name) => !values[name]);
    if (missing) throw new Error(`--${missing} is required`);

    for (const [at, name] of operands.entries()) values[name] = positionals[at];
    return values as Record<Required | Optional, string>;
  } catch (cause) {
    throw new UsageError(messageOf(cause), { cause });
  }
}

/** A rename would replace a device or a pipe, and a restore could not read one twice. */
function checkRegularFile(path: string): void {
  if (path !== '-' && statSync(path, { throwIfNoEntry: false })?.isFile() !== false) return;
  throw new Error(`a backup must be a regular file, got '${path}'`);
}

async function* read(verb: string, path: string): AsyncGenerator<Uint8Array> {
  const size = statSync(path, { throwIfNoEntry: false })?.size;
  if (size === undefined) throw new Error(`there is no file '${path}'`);
  yield* withProgress(verb, createReadStream(path, { highWaterMark: 2 ** 18 }), size);
}

async function* withProgress(
  verb: string,
  chunks: AsyncIterable<Uint8Array>,
  totalBytes?: number,
): AsyncGenerator<Uint8Array> {
  const progress = new Progress({ isDelayed: true });
  const ofTotal = totalBytes === undefined ? '' : ` of ${Math.round(totalBytes / 1e6)}`;
  let bytes = 0;
  try {
    for await (const chunk of chunks) {
      yield chunk;
      bytes += chunk.length;
      progress.show(`${verb} ${Math.round(bytes / 1e6)}${ofTotal} MB`);
    }
  } finally {
    progress.clear();
  }
}

function describe({ state, clusterId, index }: RaftBackupInfo): string {
  return `the ${state} of '${clusterId}' up to entry ${index}`;
}
