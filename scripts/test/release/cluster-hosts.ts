/** Members and commands of an installed `ds-cluster`, as processes on loopback. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect } from 'vitest';
import { type ClusterHandle, connectCluster } from '../../../packages/cluster/src/index.ts';
import { freePorts } from '../../../packages/demo/src/free-ports.ts';
import { TIMEOUT_MS, write } from './project.ts';

export const KEY = 'the key of the members, which is long enough';
export const TOKEN = 'the token of the clients, which is long enough';
export const ADMIN_TOKEN = 'the-token-of-the-administration-0123456789';

export interface Outcome {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

interface Host {
  readonly address: string;
  readonly endpoint: string;
  child?: ChildProcess | undefined;
  log: string;
}

export class Hosts implements AsyncDisposable {
  readonly directory: string;
  readonly #project: string;
  readonly #environment: NodeJS.ProcessEnv;
  readonly #hosts = new Map<string, Host>();

  /** @param environment for members and commands alike */
  constructor(project: string, name: string, environment: NodeJS.ProcessEnv = {}) {
    this.#project = project;
    this.directory = join(project, name);
    this.#environment = { PATH: process.env.PATH, ...environment };
    write(this.directory, 'admin-token', `${ADMIN_TOKEN}\n`);
  }

  host(name: string): Host {
    return this.#hosts.get(name)!;
  }

  get running(): string[] {
    return [...this.#hosts].filter(([, { child }]) => child).map(([name]) => name);
  }

  /** Starts members that know each other and those that are running. */
  async start(...names: string[]): Promise<void> {
    await this.configure(...names);
    for (const name of names) {
      const host = this.host(name);
      const child = this.#spawn(['serve', '--config', `${name}.json`], { DS_CLUSTER_KEY: KEY });
      for (const stream of [child.stdout, child.stderr]) stream!.on('data', (d) => (host.log += d));
      host.child = child;
    }
    for (const name of names) await this.#answers(name, '/live');
  }

  /** Writes the settings files. */
  async configure(...names: string[]): Promise<void> {
    for (const name of names.filter((each) => !this.#hosts.has(each))) {
      const [port, http] = await freePorts(2);
      const addresses = { address: `ws://127.0.0.1:${port}`, endpoint: `http://127.0.0.1:${http}` };
      this.#hosts.set(name, { ...addresses, log: '' });
    }
    const members = this.#addressesOf([...this.running, ...names]);
    for (const self of names) {
      const http = new URL(this.host(self).endpoint).host;
      const secrets = { token: TOKEN, adminTokenFile: 'admin-token' };
      const settings = {
        name: 'drill',
        bootstrap: true,
        self,
        directory: self,
        members,
        http,
        ...secrets,
      };
      write(this.directory, `${self}.json`, JSON.stringify(settings));
    }
  }

  async ready(...names: string[]): Promise<void> {
    for (const name of names) await this.#answers(name, '/ready');
  }

  /** Resolves with the exit code. */
  async stop(name: string, signal: NodeJS.Signals): Promise<number | null> {
    const host = this.host(name);
    const child = host.child!;
    host.child = undefined;
    if (child.exitCode === null && child.kill(signal)) await once(child, 'close');
    return child.exitCode;
  }

  async destroy(...names: string[]): Promise<void> {
    for (const name of names) {
      await this.stop(name, 'SIGKILL');
      rmSync(join(this.directory, name), { recursive: true, force: true });
    }
  }

  /** The peak resident memory of a member; undefined without /proc. */
  peakBytes(name: string): number | undefined {
    if (process.platform !== 'linux') return undefined;
    const status = readFileSync(`/proc/${this.host(name).child!.pid}/status`, 'utf8');
    return 1024 * Number(/VmHWM:\s*(\d+)/.exec(status)![1]);
  }

  async attempt(args: string[], environment: NodeJS.ProcessEnv = {}, input = ''): Promise<Outcome> {
    const child = this.#spawn(args, {
      DS_CLUSTER_ENDPOINTS: this.running.map((name) => this.host(name).endpoint).join(),
      DS_CLUSTER_ADMIN_TOKEN: ADMIN_TOKEN,
      ...environment,
    });
    child.stdin!.end(input);
    const outputs = [text(child.stdout!), text(child.stderr!), once(child, 'close')] as const;
    const [stdout, stderr, [code]] = await Promise.all(outputs);
    return { code, stdout, stderr };
  }

  /** Runs a command that must succeed, and returns the JSON documents that it printed. */
  async json<T>(...args: string[]): Promise<T[]> {
    const { code, stdout, stderr } = await this.attempt([...args, '--json']);
    expect(
      code,
      `ds-cluster ${args.join(' ')}\n${stdout.slice(-2000)}${stderr}${this.#logs()}`,
    ).toBe(0);
    return stdout.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
  }

  connect(): Promise<ClusterHandle> {
    return connectCluster({
      members: this.#addressesOf(this.running),
      token: TOKEN,
      onProblem() {},
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.destroy(...this.running);
    rmSync(this.directory, { recursive: true, force: true });
  }

  #spawn(args: string[], environment: NodeJS.ProcessEnv): ChildProcess {
    const command = join(this.#project, 'node_modules/.bin/ds-cluster');
    const env = { ...this.#environment, ...environment };
    const timeout = args[0] === 'serve' ? undefined : TIMEOUT_MS;
    return spawn(command, args, { cwd: this.directory, env, timeout });
  }

  #addressesOf(names: readonly string[]): Record<string, string> {
    return Object.fromEntries(names.map((name) => [name, this.host(name).address]));
  }

  async #answers(name: string, path: string): Promise<void> {
    const host = this.host(name);
    const endsAt = Date.now() + TIMEOUT_MS / 2;
    for (;;) {
      const answer = await fetch(host.endpoint + path).then((r) => r.text(), String);
      if (answer === 'ok\n') return;
      if (host.child?.exitCode !== null || Date.now() > endsAt) {
        throw new Error(`${path} of ${name}: ${answer}${this.#logs()}`);
      }
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
  }

  #logs(): string {
    return [...this.#hosts].map(([name, { log }]) => `\n--- ${name}\n${log.slice(-1500)}`).join('');
  }
}
