/**
 * Manages the demo's processes: the shop's backends, two gateways, and the good and abusive
 * callers.
 */

import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts, retryWhileBusySync } from '@ds/demo';
import type { GatewayStatus, Settings } from '@ds/gateway';
import { Program } from './program.ts';
import type { CallerReport, CallerRole } from './state.ts';
import { PLANS, PROCESSES, ROUTES, TENANTS } from './tenants.ts';

export type CallerGroup = 'good' | 'abusive';
export type Reports = Readonly<Record<string, CallerReport>>;

interface ServiceProcess {
  readonly program: Program;
  readonly url: string;
}

export class DemoProcesses {
  /**
   * Backends by name, such as `search-2`. Killed ones stay listed, as they do in the services file.
   */
  readonly services: ReadonlyMap<string, ServiceProcess>;
  readonly #services = new Map<string, ServiceProcess>();
  readonly #directory = mkdtempSync(join(tmpdir(), 'ds-gateway-'));
  readonly #keys = new Map(
    Object.keys(TENANTS).map((name) => [name, randomBytes(16).toString('hex')]),
  );
  readonly #callers = new Map<CallerGroup, Promise<Program>>();
  readonly #listeners = new Set<(reports: Reports) => void>();
  #addresses: Settings['gateways'] = {};
  #gateways: readonly Program[] = [];

  constructor() {
    this.services = this.#services;
  }

  async open(): Promise<void> {
    await Promise.all(PROCESSES.map((id) => this.start(id)));
    const [a, b, c, d] = await freePorts(4);
    this.#addresses = {
      g1: { listen: `127.0.0.1:${a}`, internal: `127.0.0.1:${b}` },
      g2: { listen: `127.0.0.1:${c}`, internal: `127.0.0.1:${d}` },
    };
    const callers = [...this.#keys].map(([name, key]) => {
      const keyHash = createHash('sha256').update(key).digest('hex');
      return [name, { plan: TENANTS[name]!.plan, keyHash }];
    });
    const settings: Settings = {
      gateways: this.#addresses,
      plans: PLANS,
      callers: Object.fromEntries(callers),
      routes: ROUTES,
    };
    const files = ['--settings', this.#write('settings.json', JSON.stringify(settings))];
    files.push('--key-file', this.#write('key', randomBytes(32)));
    files.push('--services', join(this.#directory, 'services.json'));
    const started = await Promise.all(
      Object.keys(this.#addresses).map((name) => Program.start('gateway', [name, ...files])),
    );
    this.#gateways = started.map(({ program }) => program);
  }

  /** Starts a backend and adds its address to the services file. */
  async start(id: string): Promise<void> {
    if (this.#services.get(id)?.program.isRunning) return;
    const { program, message: port } = await Program.start<number>('shop', [serviceOf(id)]);
    this.#services.set(id, { program, url: `http://127.0.0.1:${port}` });
    const named: Record<string, string[]> = {};
    for (const [each, { url }] of this.#services) (named[serviceOf(each)] ??= []).push(url);
    this.#write('services.json', JSON.stringify(named));
  }

  /** Sends SIGKILL, without notifying the gateways. */
  async kill(id: string): Promise<void> {
    await this.#services.get(id)?.program.kill();
  }

  /** Starts a group of callers, which runs until it is stopped. */
  async call(group: CallerGroup): Promise<void> {
    if (this.#callers.has(group)) return;
    const urls = Object.values(this.#addresses).map(({ listen }) => `http://${listen}`);
    const roles = Object.entries(TENANTS)
      .filter(([, { isGood }]) => isGood === (group === 'good'))
      .map(([name, { perSecond, paths }]): CallerRole => {
        return { name, key: this.#keys.get(name)!, urls, perSecond, paths };
      });
    const started = Program.start('callers', [JSON.stringify(roles)]).then(({ program }) => {
      program.onMessage<Reports>((reports) => {
        for (const listener of this.#listeners) listener(reports);
      });
      return program;
    });
    this.#callers.set(group, started);
    await started;
  }

  async stopCallers(group: CallerGroup): Promise<void> {
    const program = await this.#callers.get(group);
    this.#callers.delete(group);
    await program?.kill();
  }

  /** Subscribes to the callers' reports, which arrive four times per second. */
  onReports(listener: (reports: Reports) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  statuses(): Promise<GatewayStatus[]> {
    const ask = async ({ internal }: Settings['gateways'][string]): Promise<GatewayStatus> => {
      const response = await fetch(`http://${internal}/status`);
      return (await response.json()) as GatewayStatus;
    };
    return Promise.all(Object.values(this.#addresses).map(ask));
  }

  async close(): Promise<void> {
    // Ignore a group that failed to start.
    await Promise.allSettled([...this.#callers.keys()].map((group) => this.stopCallers(group)));
    await Promise.all(this.#gateways.map((each) => each.stop()));
    await Program.killAll();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** Replaces a file atomically, so that no reader sees a partial write. */
  #write(name: string, content: string | Uint8Array): string {
    const path = join(this.#directory, name);
    writeFileSync(`${path}.new`, content, { mode: 0o600 });
    retryWhileBusySync(() => renameSync(`${path}.new`, path));
    return path;
  }
}

function serviceOf(id: string): string {
  return id.split('-')[0]!;
}
