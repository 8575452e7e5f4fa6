/** Runs each node and web process as a child process or a `node:cluster` worker. The nodes' files are in a temporary directory. */
import { type ChildProcess, fork, type StdioOptions } from 'node:child_process';
import cluster from 'node:cluster';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { DemoError, freePorts, type NatsServer, startNatsServer } from '@ds/demo';
import { ProcessRelay } from '@ds/transport/processes';
import type { Deployment } from './deployment.ts';
import { NEWCOMER, NODES } from './rules.ts';
import type { Shop } from './shop.ts';
import type { Storefront } from './storefront.ts';

export interface Settings {
  readonly self: string;
  readonly key: string;
  /** A web process has none. */
  readonly directory?: string;
  readonly network:
    | 'cluster'
    | { readonly servers: string }
    | { readonly peers: Record<string, string> };
}

export interface Call {
  readonly id: number;
  readonly method: keyof Shop | 'open' | 'close';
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
  readonly #transport: 'websocket' | 'nats' | 'cluster';
  readonly #relay = new ProcessRelay();
  readonly #directory = mkdtempSync(join(tmpdir(), 'ds-compose-'));
  readonly #key = randomBytes(32).toString('hex');
  readonly #children = new Map<string, ChildProcess>();
  readonly #stopping = new Set<ChildProcess>();
  readonly #waiting = new Map<number, (reply: Reply) => void>();
  readonly #failed = new AbortController();
  readonly #ended: AbortSignal;
  #network: Promise<Settings['network']> | undefined;
  #nats: NatsServer | undefined;
  #lastCall = 0;

  constructor(transport: 'websocket' | 'nats' | 'cluster', signal: AbortSignal) {
    this.#transport = transport;
    this.#ended = this.#failed.signal;
    signal.addEventListener('abort', () => this.#failed.abort(signal.reason), { once: true });
  }

  start(self: string, options?: { readonly init?: boolean }): Promise<void> {
    return this.#start(
      { self, directory: join(this.#directory, self) },
      options?.init ? ['--init'] : [],
    );
  }

  startWeb(self: string): Promise<void> {
    return this.#start({ self }, []);
  }

  async #start(own: Pick<Settings, 'self' | 'directory'>, args: string[]): Promise<void> {
    const { self } = own;
    this.#network ??= this.#openNetwork();
    const network = networkOf(self, await this.#network);
    this.#ended.throwIfAborted();
    const child = this.#fork(args);
    this.#children.set(self, child);
    child.on('message', (reply: Reply) => this.#waiting.get(reply.id)?.(reply));
    child.on('error', (error) => this.#failed.abort(error));
    child.on('exit', (code, signal) => {
      if (this.#children.get(self) !== child) return;
      this.#children.delete(self);
      if (this.#stopping.delete(child)) return;
      this.#failed.abort(new DemoError(`${self} exited with ${code ?? signal}.`));
    });
    // A cluster worker drops the messages that arrive before its program listens.
    await once(child, 'message');
    await this.#call(self, 'open', [{ ...own, key: this.#key, network } satisfies Settings]);
  }

  async kill(id: string): Promise<void> {
    const child = this.#children.get(id);
    this.#children.delete(id);
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  }

  async stop(id: string): Promise<void> {
    const child = this.#children.get(id)!;
    await this.#call(id, 'close', []);
    this.#stopping.add(child);
    const exited = once(child, 'exit');
    child.disconnect();
    const [code, signal] = await exited;
    if (code !== 0) throw new DemoError(`${id} exited with ${code ?? signal}.`);
  }

  shop(id: string): Shop {
    const get =
      (_: Shop, method: keyof Shop) =>
      (...args: unknown[]) =>
        this.#call(id, method, args);
    return new Proxy({} as Shop, { get });
  }

  storefront(id: string): Storefront {
    return this.shop(id);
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
    await Promise.all([
      ...[...this.#children.keys()].map((id) => this.kill(id)),
      Promise.allSettled([this.#network]),
    ]);
    await this.#nats?.close();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #fork(args: string[]): ChildProcess {
    const exec = fileURLToPath(new URL('./node.js', import.meta.url));
    const stdio: StdioOptions = ['ignore', 2, 2, 'ipc'];
    if (this.#transport !== 'cluster') return fork(exec, args, { stdio });
    cluster.setupPrimary({ exec, args, stdio });
    // A worker repeats the errors of its process, which `start` handles.
    return this.#relay.add(cluster.fork().on('error', () => {})).process;
  }

  async #openNetwork(): Promise<Settings['network']> {
    if (this.#transport === 'cluster') return 'cluster';
    if (this.#transport === 'nats') {
      this.#nats = await startNatsServer((error) => this.#failed.abort(error));
      return { servers: this.#nats.url };
    }
    const ids = [...NODES, NEWCOMER];
    const ports = await freePorts(ids.length);
    return { peers: Object.fromEntries(ids.map((id, i) => [id, `ws://127.0.0.1:${ports[i]}`])) };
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

/** Only the newcomer knows its own address. Nodes and web processes learn it from Raft. */
function networkOf(self: string, network: Settings['network']): Settings['network'] {
  if (network === 'cluster' || 'servers' in network || self === NEWCOMER) return network;
  return { peers: Object.fromEntries(NODES.map((id) => [id, network.peers[id]!])) };
}
