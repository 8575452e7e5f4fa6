/**
 * A private PostgreSQL server in a temporary directory, reached through a Unix socket. The binaries
 * are looked up on the PATH and in Debian's location. Without them the tests are skipped, or fail
 * if `CI=true`.
 */
import { execFile, execFileSync, spawn } from 'node:child_process';
import {
  appendFileSync,
  chownSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { acceptsConnections } from '@ds/internal/accepts-connections';
import { describe } from 'vitest';
import { createDataDirectory } from './data-directory.ts';

const run = promisify(execFile);

const DEBIAN = '/usr/lib/postgresql';

const programs = [
  ...(process.env.PATH ?? '').split(delimiter),
  ...(existsSync(DEBIAN) ? readdirSync(DEBIAN) : []).map((name) => join(DEBIAN, name, 'bin')),
].find((folder) => ['initdb', 'pg_basebackup'].every((name) => existsSync(join(folder, name))));

const pooler = [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin']
  .map((folder) => join(folder, 'pgbouncer'))
  .find((file) => existsSync(file));

/** The path of a program of the installation that the tests use, such as `pg_dump`. */
export function postgresProgram(name: string): string {
  return join(programs ?? '', name);
}

export const hasPooler: boolean = pooler !== undefined || process.env.CI === 'true';

export function describeWithPostgres(name: string, tests: () => void): void {
  describe.skipIf(!programs && process.env.CI !== 'true')(name, tests);
}

export interface PostgresNode {
  /** The socket directory, which `pg` takes as `host`. */
  readonly folder: string;
  /** Stops the server and keeps its data: cleanly with SIGINT, as in a crash with SIGQUIT. */
  halt(signal: 'SIGINT' | 'SIGQUIT'): Promise<void>;
  /** Starts a halted server. With `primary`, it becomes a standby of that server. */
  resume(primary?: PostgresNode): Promise<void>;
}

export interface PostgresServer extends PostgresNode {
  /** Kills the server as a crash would, and restarts it from its data directory. */
  crash(): Promise<void>;
  /** Suspends or continues every process of the server. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void;
  /** Stops the server cleanly, copies its files and restarts it. The result restores that copy. */
  coldBackup(): Promise<() => Promise<void>>;
  /**
   * Starts a read-only streaming replica, which `stop` also ends.
   * @param from `files` copies those of the halted server instead of taking a base backup
   */
  startReplica(from?: 'files'): Promise<PostgresNode>;
  /** Starts PgBouncer in transaction mode on port 6432 of the returned socket directory. */
  startPooler(moreSettings?: readonly string[]): Promise<string>;
  stop(): Promise<void>;
}

/** @param original a halted server whose files are copied */
export async function startPostgres(original?: PostgresNode): Promise<PostgresServer> {
  if (programs === undefined) throw new Error('install postgresql (Debian: apt-get install it)');
  const folder = mkdtempSync(join(tmpdir(), 'journal-postgres-'));
  const user = process.getuid?.() === 0 ? someoneElse() : undefined;
  if (user !== undefined) chownSync(folder, user.uid, user.gid);
  const data = join(folder, 'data');
  const options = { ...user, cwd: folder, stdio: 'ignore' } as const;
  if (original) await run('cp', ['-Rp', join(original.folder, 'data'), data], options);
  else createDataDirectory(join(programs, 'initdb'), data, options);
  const start = async (on: string, sockets: string): Promise<End> => {
    const settings = ['-D', on, '-k', sockets, '-c', 'listen_addresses='];
    const server = spawn(join(programs, 'postgres'), settings, options);
    const ended = new Promise<void>((resolve) => server.once('exit', () => resolve()));
    while (!isReady(on)) {
      if (server.exitCode !== null) throw new Error(`postgres ended with ${server.exitCode}`);
      await setTimeout(20);
    }
    return (signal) => {
      server.kill(signal);
      return ended;
    };
  };
  const nodeOf = async (on: string, sockets: string): Promise<PostgresNode> => {
    let end = await start(on, sockets);
    return {
      folder: sockets,
      halt: (signal) => end(signal),
      async resume(primary) {
        if (primary !== undefined) {
          writeFileSync(join(on, 'standby.signal'), '');
          const source = `primary_conninfo = 'host=${primary.folder} user=postgres'\n`;
          appendFileSync(join(on, 'postgresql.auto.conf'), source);
        }
        end = await start(on, sockets);
      },
    };
  };
  const first = await nodeOf(data, folder);
  let endPooler: (() => void) | undefined;
  const replicas: PostgresNode[] = [];
  return {
    ...first,
    async crash() {
      await first.halt('SIGQUIT');
      await first.resume();
    },
    signal(signal) {
      // The postmaster comes first, so that it starts no process meanwhile.
      const postmaster = Number.parseInt(readFileSync(join(data, 'postmaster.pid'), 'utf8'), 10);
      process.kill(postmaster, signal);
      const children = execFileSync('pgrep', ['-P', String(postmaster)], { encoding: 'utf8' });
      for (const pid of children.trim().split('\n')) {
        try {
          process.kill(Number(pid), signal);
        } catch (error) {
          if (Object(error).code !== 'ESRCH') throw error;
        }
      }
    },
    async coldBackup() {
      const copy = join(folder, 'backup');
      await first.halt('SIGINT');
      execFileSync('cp', ['-Rp', data, copy], options);
      await first.resume();
      return async () => {
        await first.halt('SIGINT');
        rmSync(data, { recursive: true });
        renameSync(copy, data);
        await first.resume();
      };
    },
    async startReplica(from) {
      const sockets = join(folder, `replica-${replicas.length}`);
      const copy = join(sockets, 'data');
      const how = ['-h', folder, '-U', 'postgres', '-D', copy, '-R', '-c', 'fast', '--no-sync'];
      if (from === 'files') {
        execFileSync('mkdir', [sockets], options);
        execFileSync('cp', ['-Rp', data, copy], options);
        writeFileSync(join(copy, 'standby.signal'), '');
      } else await run(join(programs, 'pg_basebackup'), how, options);
      replicas.push(await nodeOf(copy, sockets));
      return replicas.at(-1)!;
    },
    async startPooler(moreSettings = []) {
      if (pooler === undefined) throw new Error('install pgbouncer (Debian: apt-get install it)');
      const settings = [
        ...['[databases]', `postgres = host=${folder} user=postgres`, '[pgbouncer]'],
        ...[`unix_socket_dir = ${folder}`, 'auth_type = any', 'pool_mode = transaction'],
        ...moreSettings,
      ];
      writeFileSync(join(folder, 'pooler.ini'), `${settings.join('\n')}\n`);
      const child = spawn(pooler, ['pooler.ini'], options);
      endPooler = () => child.kill('SIGKILL');
      while (!(await acceptsConnections(join(folder, '.s.PGSQL.6432')))) {
        if (child.exitCode !== null) throw new Error(`pgbouncer ended with ${child.exitCode}`);
        await setTimeout(20);
      }
      return folder;
    },
    async stop() {
      endPooler?.();
      for (const node of [...replicas, first]) await node.halt('SIGINT');
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

type End = (signal: NodeJS.Signals) => Promise<void>;

/** Reads the server's status from its pid file. */
function isReady(data: string): boolean {
  const file = join(data, 'postmaster.pid');
  const state = existsSync(file) ? readFileSync(file, 'utf8').split('\n')[7]?.trim() : undefined;
  // A replica reports `standby`.
  return state === 'ready' || state === 'standby';
}

/** PostgreSQL refuses to run as root. */
function someoneElse(): { readonly uid: number; readonly gid: number } {
  const users = readFileSync('/etc/passwd', 'utf8').split('\n');
  const user = ['postgres', 'nobody']
    .map((name) => users.find((line) => line.startsWith(`${name}:`)))
    .find((line) => line !== undefined);
  const [, , uid, gid] = (user ?? '').split(':').map(Number);
  return { uid: uid!, gid: gid! };
}
