/**
 * Runs one of this app's programs as a child process that always exits with the demo. It has its
 * own process group, so that Ctrl-C reaches only the demo, which then stops its children.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { DemoError } from '@ds/demo';

const STOP_WITHIN_MS = 15_000;

export class Program {
  static readonly #running = new Set<Program>();
  readonly #child: ChildProcess;
  readonly #exited: Promise<void>;
  #stderrTail = '';

  private constructor(name: string, args: readonly string[]) {
    const file = fileURLToPath(new URL(`./${name}.js`, import.meta.url));
    this.#child = fork(file, args, { detached: true, stdio: ['ignore', 'ignore', 'pipe', 'ipc'] });
    this.#child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      this.#stderrTail = (this.#stderrTail + text).slice(-2_000);
    });
    Program.#running.add(this);
    // Not the child's `close`, which Node never emits once the parent has called `disconnect`.
    const ends = [
      new Promise((resolve) => this.#child.once('exit', resolve)),
      new Promise((resolve) => this.#child.stderr!.once('close', resolve)),
    ];
    this.#exited = Promise.all(ends).then(() => void Program.#running.delete(this));
  }

  /** Includes processes that are still starting, since any of them would keep the demo alive. */
  static async killAll(): Promise<void> {
    await Promise.all([...Program.#running].map((program) => program.kill()));
  }

  /** Resolves with the process's first message, which signals readiness. */
  static async start<Message>(
    name: string,
    args: readonly string[],
  ): Promise<{ program: Program; message: Message }> {
    const program = new Program(name, args);
    const message = await new Promise<Message>((resolve, reject) => {
      program.#child.once('message', (said) => resolve(said as Message));
      void program.#exited.then(() => {
        reject(new DemoError(`${name} ${args[0]} ended:\n${program.#stderrTail}`));
      });
    });
    return { program, message };
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  onMessage<Message>(listener: (message: Message) => void): void {
    this.#child.on('message', (said) => listener(said as Message));
  }

  /** Sends SIGKILL. */
  kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    return this.#exited;
  }

  async stop(): Promise<void> {
    // On Windows any signal kills, but the programs also stop gracefully when disconnected.
    if (process.platform === 'win32' && this.#child.connected) this.#child.disconnect();
    else this.#child.kill('SIGTERM');
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), STOP_WITHIN_MS);
    await this.#exited;
    clearTimeout(timer);
  }
}
