/**
 * Runs one server as a child process that can be killed or stopped gracefully.
 *
 * Invariants: at most one process at a time, and none after `stop()`. The child has its own process
 * group, so Ctrl-C reaches only the supervisor, which stops the nodes in order. The child's stdin
 * is a pipe from the supervisor; it exits on EOF if the supervisor dies.
 */
import { type ChildProcess, spawn } from 'node:child_process';

const KEPT_LINES = 12;
const STOP_WITHIN_MS = 5_000;

export interface NodeProcessOptions {
  readonly command: string;
  readonly args: readonly string[];
  /** Added to `args` at the first start only. */
  readonly firstArgs?: readonly string[];
  /** Wraps the command line of each start, for example in strace. */
  readonly wrap?: (argv: readonly string[]) => readonly string[];
  /** Called when the process exits without being killed or stopped. */
  readonly onUnexpectedExit: (how: string) => void;
}

export class NodeProcess {
  readonly #options: NodeProcessOptions;
  #firstArgs: readonly string[];
  #child: ChildProcess | undefined;
  #exited: Promise<void> = Promise.resolve();
  #outputClosed: Promise<void> = Promise.resolve();
  #expected = true;
  #lines: string[] = [];
  #exit: string | undefined;
  #lifetime = AbortSignal.abort();

  constructor(options: NodeProcessOptions) {
    this.#options = options;
    this.#firstArgs = options.firstArgs ?? [];
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get alive(): boolean {
    return this.#child !== undefined;
  }

  /** Aborts when the process that runs now exits. */
  get lifetime(): AbortSignal {
    return this.#lifetime;
  }

  /** The last lines of output since the latest start. */
  get lastLines(): readonly string[] {
    return this.#lines;
  }

  /** How the process ended, such as `exit code 1` or `SIGKILL`. */
  get exit(): string | undefined {
    return this.#exit;
  }

  /** Spawns the process. The caller checks readiness. */
  start(): void {
    if (this.#child !== undefined) throw new Error('the process is already running');
    const { command, wrap, onUnexpectedExit } = this.#options;
    const args = [...this.#options.args, ...this.#firstArgs];
    this.#firstArgs = [];
    const [program, ...rest] = wrap?.([command, ...args]) ?? [command, ...args];
    const child = spawn(program!, rest, {
      stdio: ['pipe', 'pipe', 'pipe'],
      detached: true,
    });
    this.#child = child;
    this.#expected = false;
    this.#exit = undefined;
    this.#lines = [];
    const lifetime = new AbortController();
    this.#lifetime = lifetime.signal;
    this.#keepLines(child);
    // Ignore EPIPE from a dying node; its exit is reported separately.
    child.stdin?.on('error', () => {});
    this.#exited = new Promise((resolve) => {
      const ended = (how: string): void => {
        if (this.#child !== child) return;
        this.#child = undefined;
        this.#exit = how;
        lifetime.abort();
        resolve();
      };
      child.once('error', (error) => ended(error.message));
      child.once('exit', (code, signal) => ended(signal ?? `exit code ${code}`));
    });
    // Wait for `close`: the output that explains an exit may arrive after it.
    this.#outputClosed = new Promise((resolve) => child.once('close', () => resolve()));
    void this.#outputClosed.then(() => {
      if (!this.#expected && this.#exit !== undefined) onUnexpectedExit(this.#exit);
    });
  }

  /** Resolves when the process has exited and its output is fully read. */
  get outputClosed(): Promise<void> {
    return this.#outputClosed;
  }

  /** Sends SIGKILL and resolves after the exit. */
  async kill(): Promise<void> {
    this.#expected = true;
    this.#child?.kill('SIGKILL');
    await this.#exited;
  }

  /** Asks the node to stop, and kills it after five seconds. Idempotent. */
  async stop(): Promise<void> {
    const child = this.#child;
    if (child === undefined) return;
    this.#expected = true;
    // On Windows any signal kills, but a node also stops gracefully at the end of its input.
    if (process.platform === 'win32') child.stdin?.end();
    else child.kill('SIGTERM');
    const timer = setTimeout(() => child.kill('SIGKILL'), STOP_WITHIN_MS);
    await this.#exited;
    clearTimeout(timer);
  }

  /** Writes one line to the process's stdin. */
  sendLine(line: string): void {
    this.#child?.stdin?.write(`${line}\n`);
  }

  #keepLines(child: ChildProcess): void {
    const lines = this.#lines;
    for (const stream of [child.stdout, child.stderr]) {
      let rest = '';
      stream?.setEncoding('utf8').on('data', (text: string) => {
        const parts = (rest + text).split('\n');
        rest = (parts.pop() ?? '').slice(-2_000);
        for (const part of parts) if (part.trim() !== '') lines.push(part);
        lines.splice(0, lines.length - KEPT_LINES);
      });
    }
  }
}
