/** Runs each node as a child process, with its files in a temporary directory. */
import { type ChildProcess, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { DemoError, freePorts, type NatsServer, startNatsServer } from '@ds/demo';
import type { Deployment } from './deployment.ts';
import { NODES } from './rules.ts';
import type { Shop } from './shop.ts';

export interface Settings {
  readonly self: string;
  readonly key: string;
  readonly directory: string;
  readonly network: { readonly servers: string } | { readonly peers: Record<string, string> };
}

export interface Call {
  readonly id: number;
  readonly method: keyof Shop | 'open';
  readonly args: readonly unknown[];
}

export interface Reply {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: { readonly message: string; readonly code: string | undefined };
}

/** Ends a run that hangs. Generous, because the machine may be busy. */
const TIMEOUT_MS = 300_000;

export class Processes implements Deployment {
  readonly #transport: 'websocket' | 'nats';
  readonly #directory = mkdtempSync(join(tmpdir(), 'ds-compose-'));
  readonly #key = randomBytes(32).toString('hex');
  readonly #children = new Map<string, ChildProcess>();
  readonly #waiting = new Map<number, (reply: Reply) => void>();
  readonly #failed = new AbortController();
  readonly #ended: AbortSignal;
  #network: Promise<Settings['network']> | undefined;
  #nats: NatsServer | undefined;
  #lastCall = 0;

  constructor(transport: 'websocket' | 'nats', signal: AbortSignal) {
    this.#transport = transport;
    this.#ended = this.#failed.signal;
    signal.addEventListener('abort', () => this.#failed.abort(signal.reason), { once: true });
  }

  async start(self: string): Promise<void> {
    this.#network ??= this.#openNetwork();
    const network = await this.#network;
    this.#ended.throwIfAborted();
    const child = fork(new URL('./node.js', import.meta.url), { stdio: ['ignore', 2, 2, 'ipc'] });
    this.#children.set(self, child);
    child.on('message', (reply: Reply) => this.#waiting.get(reply.id)?.(reply));
    child.on('error', (error) => this.#failed.abort(error));
    child.on('exit', (code, signal) => {
      if (this.#children.get(self) !== child) return;
      this.#children.delete(self);
      this.#failed.abort(new DemoError(`Node ${self} exited with ${code ?? signal}.`));
    });
    const directory = join(this.#directory, self);
    await this.#call(self, 'open', [
      { self, key: this.#key, directory, network } satisfies Settings,
    ]);
  }

  async kill(id: string): Promise<void> {
    const child = this.#children.get(id);
    this.#children.delete(id);
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  }

  shop(id: string): Shop {
    const get =
      (_: Shop, method: keyof Shop) =>
      (...args: unknown[]) =>
        this.#call(id, method, args);
    return new Proxy({} as Shop, { get });
  }

  sleep(ms: number): Promise<void> {
    return sleep(ms, undefined, { signal: this.#ended });
  }

  run<T>(work: Promise<T>): Promise<T> {
    const timeout = this.sleep(TIMEOUT_MS).then(() => {
      throw new DemoError(`The demo did not end within ${TIMEOUT_MS / 1_000} s.`);
    });
    // A sleep that is aborted rejects with a generic error, which hides the reason.
    return Promise.race([work, timeout]).catch((error: unknown) => {
      throw this.#ended.aborted ? this.#ended.reason : error;
    });
  }

  async close(): Promise<void> {
    this.#failed.abort(new DemoError('The demo has ended.'));
    await Promise.all([...NODES.map((id) => this.kill(id)), Promise.allSettled([this.#network])]);
    await this.#nats?.close();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #openNetwork(): Promise<Settings['network']> {
    if (this.#transport === 'nats') {
      this.#nats = await startNatsServer((error) => this.#failed.abort(error));
      return { servers: this.#nats.url };
    }
    const ports = await freePorts(NODES.length);
    return { peers: Object.fromEntries(NODES.map((id, i) => [id, `ws://127.0.0.1:${ports[i]}`])) };
  }

  async #call(node: string, method: Call['method'], args: readonly unknown[]): Promise<unknown> {
    this.#lastCall += 1;
    const id = this.#lastCall;
    const { result, error } = await new Promise<Reply>((resolve) => {
      this.#waiting.set(id, resolve);
      this.#children.get(node)!.send({ id, method, args } satisfies Call);
    });
    this.#waiting.delete(id);
    if (error)
      throw Object.assign(new DemoError(`${node}: ${error.message}`), { code: error.code });
    return result;
  }
}
