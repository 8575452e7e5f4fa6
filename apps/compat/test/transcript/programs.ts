/** Bundles the command-line programs of a checkout from source, and runs them. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { rolldown } from 'rolldown';

const SOURCES = {
  dskv: 'apps/kv-store/src/dskv.ts',
  'dskv-server': 'apps/kv-store/src/server.ts',
  gateway: 'packages/gateway/src/bin.ts',
  'ds-cache': 'packages/cache/src/bin.ts',
  'ds-cluster': 'packages/cluster/src/bin.ts',
  'ds-journal': 'packages/journal/src/bin.ts',
  'ds-saga': 'packages/saga/src/bin.ts',
  raft: 'packages/raft/src/bin.ts',
  'storage-btree': 'packages/storage-btree/src/bin.ts',
  'storage-lsm': 'packages/storage-lsm/src/bin.ts',
  // `ds-journal` loads its storage engine from the project in which it runs.
  'node_modules/@ds/storage-lsm/index': 'packages/storage-lsm/src/index.ts',
};

export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly input?: string;
}

export interface Exit {
  readonly exitCode: number | null;
  readonly stdout: string;
}

export interface Service {
  /** The first HTTP URL that the program printed. */
  readonly url: string;
  /** Sends SIGTERM and resolves with the exit code. */
  stop(): Promise<number | null>;
}

export class Programs {
  readonly directory: string;
  readonly #children: ChildProcess[] = [];

  /** Programs run in `directory`. */
  constructor(directory: string) {
    this.directory = directory;
  }

  async build(checkout: string): Promise<void> {
    const bundle = await rolldown({
      input: SOURCES,
      cwd: checkout,
      platform: 'node',
      external: ['pg', 'bufferutil', 'utf-8-validate'],
      resolve: { conditionNames: ['@ds/source', 'node', 'default'] },
      transform: { target: 'node26' },
    });
    const names = { entryFileNames: '[name].mjs', chunkFileNames: '[name]-[hash].mjs' };
    await bundle.write({ dir: this.directory, ...names });
    const manifest = join(this.directory, 'node_modules/@ds/storage-lsm/package.json');
    writeFileSync(manifest, '{ "main": "index.mjs" }');
    await bundle.close();
  }

  /** Runs `line`, split at spaces, to its end. */
  async run(line: string, { env, input = '' }: RunOptions = {}): Promise<Exit> {
    const child = this.#spawn(line, env);
    child.stderr!.resume();
    if (input === '') child.stdin!.destroy();
    else child.stdin!.end(input);
    const [stdout] = await Promise.all([text(child.stdout!), once(child, 'close')]);
    return { exitCode: child.exitCode, stdout };
  }

  /**
   * Runs `line` in a shell, which limits each file to `kibibytes`. As on a full disk, the system
   * accepts a part of the write that crosses the limit.
   */
  async runWithSpace(
    kibibytes: number | 'unlimited',
    line: string,
    env: RunOptions['env'] = {},
  ): Promise<{ exitCode: number | null; stderr: string }> {
    const script = `ulimit -f ${kibibytes}; exec "$0" ${line.replace(' ', '.mjs ')}`;
    const child = spawn('bash', ['-c', script, process.execPath], {
      cwd: this.directory,
      env,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.#children.push(child);
    const [stderr] = await Promise.all([text(child.stderr), once(child, 'close')]);
    return { exitCode: child.exitCode, stderr };
  }

  /** Starts `line` and resolves when it prints its URL. */
  start(line: string, env?: RunOptions['env']): Promise<Service> {
    const child = this.#spawn(line, env);
    const closed = once(child, 'close');
    const stop = async (): Promise<number | null> => {
      child.kill('SIGTERM');
      await closed;
      return child.exitCode;
    };
    return new Promise((resolve, reject) => {
      let [stdout, stderr] = ['', ''];
      child.stderr!.on('data', (chunk) => (stderr += chunk));
      child.stdout!.on('data', (chunk) => {
        stdout += chunk;
        const url = /http:\/\/[\d.]+:\d+(?=\D)/.exec(stdout)?.[0];
        if (url !== undefined) resolve({ url, stop });
      });
      closed.then(() => reject(new Error(`'${line}' exited: ${stderr}`)), reject);
    });
  }

  killAll(): void {
    for (const child of this.#children) child.kill('SIGKILL');
  }

  /** The environment is not inherited: it might point the programs at a real cluster. */
  #spawn(line: string, env: RunOptions['env'] = {}): ChildProcess {
    const [name, ...args] = line.split(' ');
    const file = join(this.directory, `${name}.mjs`);
    const child = spawn(process.execPath, [file, ...args], { cwd: this.directory, env });
    this.#children.push(child);
    return child;
  }
}
