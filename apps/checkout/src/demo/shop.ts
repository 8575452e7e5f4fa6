/** Supervises the shop's processes, each with its own store, and restarts any that dies. */
import { type ChildProcess, fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@ds/demo';
import { NonRetryableError } from '@ds/saga';
import type { Books } from '../audit.ts';
import type { Addresses } from '../checkout.ts';
import { ask, ServiceError } from '../http.ts';
import { openings } from './customers.ts';

/** The percentage of requests that fail by fault injection. */
const FAILURES = 2;
/** Long enough for the outage to show on the page and to affect other services. */
const RESTART_AFTER_MS = 1_000;
/** How long a closing process may take to export its remaining telemetry. */
const EXPORT_GRACE_MS = 10_000;
export const NAMES = ['orders', 'goods', 'money', 'parcels', 'coordinator'] as const;
export type Name = (typeof NAMES)[number];

class Worker {
  port = 0;
  deaths = 0;
  isRunning = false;
  #child: ChildProcess | undefined;
  #hasListened = false;
  #isClosed = false;
  readonly #program: string;
  readonly #args: readonly string[];

  constructor(program: string, args: readonly string[]) {
    this.#program = fileURLToPath(new URL(`./${program}.js`, import.meta.url));
    this.#args = args;
  }

  /** Resolves when the process is listening. It is restarted on the same port after each exit. */
  start(port: number): Promise<void> {
    this.port = port;
    return new Promise((resolve, reject) => {
      const args = [String(port), ...this.#args];
      // A separate process group, so that Ctrl-C reaches only the demo.
      const child = fork(this.#program, args, { detached: true });
      this.#child = child;
      child.once('message', () => {
        this.#hasListened = true;
        this.isRunning = true;
        resolve();
      });
      child.once('exit', () => {
        this.isRunning = false;
        if (!this.#hasListened) reject(new Error(`${this.#program} failed to start`));
        else setTimeout(() => this.#isClosed || void this.start(port), RESTART_AFTER_MS);
      });
    });
  }

  kill(): void {
    this.deaths += 1;
    this.#child?.kill('SIGKILL');
  }

  /** @param graceMs how long the process may take to exit before it is killed */
  async close(graceMs: number): Promise<void> {
    this.#isClosed = true;
    const child = this.#child;
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    const exited = new Promise((resolve) => child.once('exit', resolve));
    const timer = setTimeout(() => child.kill('SIGKILL'), this.isRunning ? graceMs : 0);
    if (this.isRunning && child.connected) child.disconnect();
    await exited;
    clearTimeout(timer);
  }
}

export class Shop {
  readonly token: string = randomUUID();
  readonly workers: Record<Name, Worker>;
  readonly #directory = mkdtempSync(join(tmpdir(), 'ds-checkout-'));
  readonly #openings: ReturnType<typeof openings>;
  readonly #collector: string | undefined;
  #isClosed = false;

  /**
   * @param orders the number of orders to stock for
   * @param collector the URL to which every process exports telemetry, if any
   */
  constructor(orders: number, collector?: string) {
    this.#collector = collector;
    this.#openings = openings(orders);
    const in_ = (name: string): string => join(this.#directory, name);
    const ledger = (name: 'goods' | 'money' | 'parcels'): Worker =>
      this.#worker('ledger', [in_(name), String(FAILURES), JSON.stringify(this.#openings[name])]);
    this.workers = {
      orders: this.#worker('orders', [in_('orders'), String(FAILURES)]),
      goods: ledger('goods'),
      money: ledger('money'),
      parcels: ledger('parcels'),
      coordinator: new Worker('coordinator', []),
    };
  }

  #worker(program: string, args: readonly string[]): Worker {
    return new Worker(program, this.#collector === undefined ? args : [...args, this.#collector]);
  }

  /** @param attempts how often a step before shipping is tried */
  async open(attempts: number): Promise<void> {
    const { coordinator, ...services } = this.workers;
    const [coordinatorPort, ...ports] = await freePorts(NAMES.length);
    await Promise.all(Object.values(services).map((worker, index) => worker.start(ports[index]!)));
    const addresses: Addresses = {
      orders: this.url('orders'),
      goods: this.url('goods'),
      money: this.url('money'),
      parcels: this.url('parcels'),
    };
    const args = [join(this.#directory, 'coordinator'), this.token, JSON.stringify(addresses)];
    this.workers.coordinator = this.#worker('coordinator', [...args, String(attempts)]);
    await this.workers.coordinator.start(coordinatorPort!);
  }

  get deaths(): number {
    return Object.values(this.workers).reduce((sum, worker) => sum + worker.deaths, 0);
  }

  /** Sends SIGKILL. The process is restarted automatically. */
  kill(name: Name): void {
    const worker = this.workers[name];
    if (worker.isRunning) worker.kill();
  }

  get operatorPage(): string {
    return `${this.url('coordinator')}/sagas`;
  }

  url(name: Name): string {
    return `http://127.0.0.1:${this.workers[name].port}`;
  }

  /**
   * Calls a service, and retries while it is down or unavailable.
   * @throws any error that a retry cannot fix
   */
  async ask(name: Name, what: string, body?: unknown): Promise<unknown> {
    for (;;) {
      try {
        return await ask(`${this.url(name)}/${what}`, body ?? null, AbortSignal.timeout(30_000));
      } catch (error) {
        const isAnswer = error instanceof ServiceError && !error.isTransient;
        if (this.#isClosed || isAnswer || error instanceof NonRetryableError) throw error;
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
    }
  }

  async books(): Promise<Books> {
    const accounts = async (name: 'goods' | 'money' | 'parcels'): Promise<Books['goods']> => {
      const now = (await this.ask(name, 'balances')) as Record<string, number>;
      return { opening: this.#openings[name], now };
    };
    const [goods, money, parcels] = await Promise.all(
      (['goods', 'money', 'parcels'] as const).map(accounts),
    );
    const orders = (await this.ask('orders', 'orders')) as Books['orders'];
    const sales = (await this.ask('orders', 'sales')) as Books['sales'];
    return { orders, sales, goods: goods!, money: money!, parcels: parcels! };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const graceMs = this.#collector === undefined ? 0 : EXPORT_GRACE_MS;
    await Promise.all(Object.values(this.workers).map((worker) => worker.close(graceMs)));
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
