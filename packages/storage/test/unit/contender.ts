/** Real processes that contend for locks, controlled over standard input. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

/** Executes one command per line and replies with one line. */
const PROGRAM = `
  import { createInterface } from 'node:readline';
  import { closeSync, existsSync, mkdirSync, openSync, renameSync, rmSync } from 'node:fs';
  import { dirname } from 'node:path';
  const { nodeFileSystem } = await import(process.argv[1]);
  const fileSystem = nodeFileSystem();
  const locks = new Map();
  const attempt = (path) => {
    try {
      locks.set(path, fileSystem.lock(path));
      return 'won';
    } catch (error) {
      return error.code;
    }
  };
  const why = (path) => {
    try {
      fileSystem.lock(path).release();
      return 'it was free';
    } catch (error) {
      return error.message;
    }
  };
  /** Takes the lock again and again; alone in there, the marker is never found. */
  const contend = (path, times) => {
    let won = 0;
    while (won < times) {
      if (attempt(path) !== 'won') continue;
      closeSync(openSync(path + '-inside', 'wx'));
      rmSync(path + '-inside');
      locks.get(path).release();
      won += 1;
    }
    return 'done';
  };
  const release = (path) => (locks.get(path).release(), 'released');
  /** Has the locked directory change its name, and another take its place; then makes a file. */
  const move = (path) => {
    const directory = dirname(path);
    attempt(path);
    renameSync(directory, directory + '-moved');
    mkdirSync(directory);
    fileSystem.open(directory + '/a', { mode: 'create' }).close();
    return existsSync(directory + '-moved/a') ? 'in the one it locked' : 'elsewhere';
  };
  const commands = { attempt, why, contend, release, move };
  for await (const line of createInterface({ input: process.stdin })) {
    const [command, path, times] = JSON.parse(line);
    let answer;
    try { answer = commands[command](path, times); } catch (error) { answer = String(error); }
    process.stdout.write(answer + '\\n');
  }
`;

export interface ContenderOptions {
  /** The URL of the module with `nodeFileSystem`. */
  readonly node: string;
  /** Wrapper command and arguments, such as `unshare`. @default none */
  readonly within?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

export class Contender {
  readonly #child: ChildProcess;
  readonly #answers: AsyncIterator<string>;
  readonly #gone: Promise<unknown>;

  constructor({ node, within = [], env = {} }: ContenderOptions) {
    const command = [...within, process.execPath, '--input-type=module', '-e', PROGRAM, node];
    this.#child = spawn(command[0]!, command.slice(1), {
      stdio: ['pipe', 'pipe', 'inherit'],
      env: { ...process.env, ...env },
    });
    // Its output ends with the last process, which may be one in a container.
    this.#gone = new Promise((resolve) => this.#child.once('close', resolve));
    this.#answers = createInterface({ input: this.#child.stdout! })[Symbol.asyncIterator]();
  }

  async tell(command: string, path: string, times = 0): Promise<string> {
    this.#child.stdin!.write(`${JSON.stringify([command, path, times])}\n`);
    const { value } = await this.#answers.next();
    return value;
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#gone;
  }
}
