/**
 * Counts a node's fsync and fdatasync calls with strace, independently of the server's own metrics.
 * Opt-in (`--count-syncs`), because it needs strace and ptrace permission.
 *
 * `-D` keeps the server as our direct child, so that it receives our signals. `--seccomp-bpf` stops
 * it only at the two traced calls. strace writes its table when the process exits, even after
 * SIGKILL.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DemoError } from '@ds/demo';
import { wait } from './wait.ts';

const TABLE_WITHIN_MS = 5_000;

export interface Syncs {
  readonly fdatasync: number;
  readonly fsync: number;
}

export class SyncCount {
  readonly #directory: string;
  readonly #id: string;
  #runs = 0;

  constructor(directory: string, id: string) {
    this.#directory = directory;
    this.#id = id;
  }

  /** Wraps `argv` in strace. Each start writes its own table. */
  wrap(argv: readonly string[]): readonly string[] {
    this.#runs += 1;
    const filter = 'trace=fsync,fdatasync';
    const table = this.#table(this.#runs);
    return ['strace', '-D', '-f', '--seccomp-bpf', '-c', '-e', filter, '-o', table, ...argv];
  }

  /** The sum over all runs of this node. Call it after they have exited. */
  async total(): Promise<Syncs> {
    let fdatasync = 0;
    let fsync = 0;
    for (let run = 1; run <= this.#runs; run++) {
      const table = await this.#read(run);
      fdatasync += calls(table, 'fdatasync');
      fsync += calls(table, 'fsync');
    }
    return { fdatasync, fsync };
  }

  /** Polls, because strace writes its table shortly after the traced process exits. */
  async #read(run: number): Promise<string> {
    const path = this.#table(run);
    const deadline = performance.now() + TABLE_WITHIN_MS;
    for (;;) {
      const table = existsSync(path) ? readFileSync(path, 'utf8') : '';
      if (table.trimEnd().endsWith('total')) return table;
      if (performance.now() > deadline) {
        throw new DemoError(`strace wrote no sync counts for ${this.#id}.`);
      }
      await wait(20);
    }
  }

  #table(run: number): string {
    return join(this.#directory, `${this.#id}.syncs.${run}.txt`);
  }
}

/** @throws {DemoError} when syncs cannot be counted on this machine. */
export function requireStrace(): void {
  const probe = spawnSync('strace', ['-f', '--seccomp-bpf', '-o', '/dev/null', 'true'], {
    encoding: 'utf8',
  });
  if (probe.error) throw new DemoError('--count-syncs needs strace, which is not installed.');
  if (probe.status !== 0) {
    const output = probe.stderr.trim().split('\n');
    throw new DemoError('--count-syncs needs strace 5.3 or newer and ptrace permission.', {
      output,
    });
  }
}

/** A row of strace's table: `% time, seconds, usecs/call, calls, [errors], syscall`. */
function calls(table: string, name: string): number {
  const row = table.split('\n').find((line) => line.trimEnd().endsWith(` ${name}`));
  return row === undefined ? 0 : Number(row.trim().split(/\s+/)[3]);
}
