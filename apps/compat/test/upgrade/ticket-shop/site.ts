/** The shop's processes, and the load balancer in front of its web process. */
import { type ChildProcess, execFile, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { reservePorts } from '@ds/internal/reserve-ports';
import { PREVIOUS_RELEASE, ROOT } from '../../api/releases.ts';
import { freeAddresses } from '../addresses.ts';
import { bundle, extractRelease } from '../bundle.ts';
import type { Settings } from './shop/network.ts';

/** `previous` is version 1 on the previous release. The others run on this checkout. */
export type Program = 'previous' | 'version-1' | 'version-2' | 'version-3';

interface Running {
  readonly child: ChildProcess;
  readonly httpPort: number;
  readonly calls: Set<Promise<unknown>>;
}

/** Only catches a hang. */
const STEP_TIMEOUT_MS = 240_000;

export class Site implements AsyncDisposable {
  readonly directory: string = mkdtempSync(join(tmpdir(), 'ds-ticket-shop-'));
  /** What the processes have printed. */
  readonly output: string[] = [];
  /** The nodes in the option `peers`. An operator edits this list, and `founders`. */
  nodes: string[] = ['a', 'b', 'c'];
  founders: string[] = ['a', 'b', 'c'];
  readonly #providerUrl: string;
  readonly #running = new Map<string, Running>();
  readonly #failed = new AbortController();
  #addresses: Record<string, string> = {};
  #webs = 0;
  #web = '';

  constructor(providerUrl: string) {
    this.#providerUrl = providerUrl;
  }

  async install(): Promise<void> {
    const source = (name: string) => join(import.meta.dirname, `shop/${name}.ts`);
    const release = join(this.directory, 'release');
    extractRelease(PREVIOUS_RELEASE, release);
    await bundle(source('version-1'), release, this.#fileOf('previous'));
    for (const name of ['version-1', 'version-2', 'version-3', 'connect']) {
      await bundle(source(name), ROOT, this.#fileOf(name));
    }
    await bundle(join(ROOT, 'packages/raft/src/bin.ts'), ROOT, this.#fileOf('ds-raft'));
    this.#addresses = await freeAddresses(['a', 'b', 'c', 'd']);
  }

  /** Ends every wait with this error. */
  readonly fail = (error: unknown): void => this.#failed.abort(error);

  /** Waits for the operator's next step, unless a process or a customer fails first. */
  async step<T>(title: string, work: Promise<T>): Promise<T> {
    const signal = AbortSignal.any([this.#failed.signal, AbortSignal.timeout(STEP_TIMEOUT_MS)]);
    const aborted = signal.aborted ? Promise.resolve() : once(signal, 'abort');
    const failure = aborted.then(() => Promise.reject(signal.reason));
    try {
      return await Promise.race([failure, work]);
    } catch (cause) {
      const output = this.output.slice(-40).join('\n');
      throw new Error(`${title}: ${cause}\n${output}`, { cause });
    }
  }

  async until(isDone: () => boolean | Promise<boolean>): Promise<void> {
    while (!(await isDone())) await sleep(100, undefined, { signal: this.#failed.signal });
  }

  async start(
    self: string,
    program: Program,
    bootstrap: Settings['bootstrap'] = false,
  ): Promise<void> {
    const [httpPort] = (await reservePorts(1)) as [number];
    this.#failed.signal.throwIfAborted();
    const options = { ...this.#optionsOf({ self, bootstrap, httpPort }), execArgv: [] };
    const child = fork(this.#fileOf(program), { ...options, stdio: 'pipe' });
    this.#running.set(self, { child, httpPort, calls: new Set() });
    for (const input of [child.stdout!, child.stderr!]) {
      createInterface({ input }).on('line', (line) => this.output.push(`${self}: ${line}`));
    }
    child.once('exit', (code) => {
      if (!child.killed) this.fail(new Error(`${self} has exited with ${code}`));
    });
    await once(child, 'message');
  }

  /** After SIGTERM, the process must exit with code 0. */
  async stop(self: string, signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    const { child } = this.#running.get(self)!;
    child.kill(signal);
    const [code] = await once(child, 'exit');
    this.#running.delete(self);
    if (signal === 'SIGTERM' && code !== 0) throw new Error(`${self} has stopped with ${code}`);
  }

  /** Starts a web process, sends it all new calls, and stops the former one once that has none. */
  async replaceWeb(program: Program): Promise<void> {
    const [former, next] = [this.#web, `web-${++this.#webs}`];
    await this.start(next, program);
    this.#web = next;
    if (!this.#running.has(former)) return;
    await Promise.allSettled(this.#running.get(former)!.calls);
    await this.stop(former);
  }

  get web(): string {
    return this.#web;
  }

  /** Makes one attempt, so a call that fails is seen. */
  call<T>(self: string, name: string, argument: unknown = null): Promise<T> {
    const { httpPort, calls } = this.#running.get(self)!;
    const request = { method: 'POST', body: JSON.stringify(argument) };
    const call = fetch(`http://127.0.0.1:${httpPort}/${name}`, request).then(async (response) => {
      const { result, error } = (await response.json()) as { result: T; error?: string };
      if (error) throw new Error(`${self}: ${name} ${request.body}: ${error}`);
      return result;
    });
    calls.add(call);
    return call.finally(() => calls.delete(call));
  }

  /** Resolves with the command's output. */
  async dsRaft(command: string): Promise<string> {
    const options = this.#optionsOf({ self: 'backup', bootstrap: false, httpPort: 0 });
    const words = [this.#fileOf('ds-raft'), ...command.split(' ')];
    const { signal } = this.#failed;
    return (await promisify(execFile)(process.execPath, words, { ...options, signal })).stdout;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.fail(new Error('the test has ended'));
    const alive = [...this.#running].filter(
      ([, { child }]) => (child.exitCode ?? child.signalCode) === null,
    );
    await Promise.all(alive.map(([self]) => this.stop(self, 'SIGKILL')));
    rmSync(this.directory, { recursive: true, force: true });
  }

  #fileOf(name: string): string {
    return join(this.directory, `${name}.mjs`);
  }

  #optionsOf(own: Pick<Settings, 'self' | 'bootstrap' | 'httpPort'>) {
    const peers = Object.fromEntries(this.nodes.map((id) => [id, this.#addresses[id]!]));
    const shared = { peers, founders: this.founders, providerUrl: this.#providerUrl };
    const settings: Settings = { ...own, ...shared };
    return { cwd: this.directory, env: { ...process.env, SHOP: JSON.stringify(settings) } };
  }
}
