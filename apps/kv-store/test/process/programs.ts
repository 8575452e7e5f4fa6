/**
 * Runs the server and the CLI as separate processes, bundled from source so that the tests need no
 * prior build.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';

const PACKAGE = join(import.meta.dirname, '../..');
const OUT = join(PACKAGE, 'node_modules/.ds-test');

const PROGRAMS = {
  server: 'src/server.ts',
  dskv: 'src/dskv.ts',
  'trace-hash': 'test/simulation/trace-hash.ts',
};

export type ProgramName = keyof typeof PROGRAMS;

let built: Promise<unknown> | undefined;

/** Bundles all programs, once per test process. */
export function buildPrograms(): Promise<unknown> {
  if (built !== undefined) return built;
  const entry = Object.entries(PROGRAMS).map(([name, file]) => [name, join(PACKAGE, file)]);
  built = build(program(Object.fromEntries(entry), join(OUT, String(process.pid))));
  return built;
}

/** Deletes the bundles; call it after a file's last test. */
export function removePrograms(): void {
  built = undefined;
  rmSync(join(OUT, String(process.pid)), { recursive: true, force: true });
}

export function programPath(name: ProgramName): string {
  return join(OUT, String(process.pid), `${name}.mjs`);
}

export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly out: string;
  readonly error: string;
}

/** A child process with its captured output. */
export class Program {
  readonly child: ChildProcess;
  readonly ended: Promise<Ended>;
  #out = '';
  #error = '';
  #onOutput: (() => void) | undefined;

  constructor(
    name: ProgramName,
    args: readonly string[],
    env: NodeJS.ProcessEnv = {},
    cwd: string = process.cwd(),
  ) {
    this.child = spawn(process.execPath, [programPath(name), ...args], {
      cwd,
      stdio: ['pipe', 'pipe', 'pipe'],
      env: { ...process.env, ...env },
    });
    // A program may exit before its input is written.
    this.child.stdin!.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPIPE') throw error;
    });
    this.child.stdout!.setEncoding('utf8').on('data', (text: string) => {
      this.#out += text;
      this.#onOutput?.();
    });
    this.child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      this.#error += text;
    });
    this.ended = new Promise((resolve) => {
      this.child.once('close', (code, signal) => {
        resolve({ code, signal, out: this.#out, error: this.#error });
        this.#onOutput?.();
      });
    });
  }

  /** Its standard output so far. */
  get out(): string {
    return this.#out;
  }

  /** Resolves when the output holds `text`; throws when the process ends without it. */
  async says(text: string): Promise<void> {
    while (!this.#out.includes(text)) {
      if (this.child.exitCode !== null || this.child.signalCode !== null) {
        const { code, error, out } = await this.ended;
        throw new Error(`ended with ${code} before saying '${text}': ${out}${error}`);
      }
      await new Promise<void>((resolve) => {
        this.#onOutput = resolve;
      });
    }
  }

  async kill(signal: NodeJS.Signals): Promise<Ended> {
    this.child.kill(signal);
    return this.ended;
  }
}

/** Runs `dskv` to its end. */
export async function dskv(
  args: readonly string[],
  { input = '', env = {} }: { input?: string | Uint8Array; env?: NodeJS.ProcessEnv } = {},
): Promise<Ended> {
  const program = new Program('dskv', args, env);
  program.child.stdin!.end(input);
  return program.ended;
}
