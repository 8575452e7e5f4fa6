/** In-process gateways in front of scripted backends. */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@ds/demo';
import { type Gateway, openGateway } from '../../src/assembly/open-gateway.ts';
import type { Plan, RouteSettings, Settings } from '../../src/settings/settings.ts';

export type Serve = (request: IncomingMessage, response: ServerResponse) => void;

export interface DeploymentOptions {
  readonly gateways?: number;
  readonly plan?: Plan;
  readonly ca?: string;
  readonly trustedProxies?: number;
  readonly routes?: Readonly<Record<string, Partial<RouteSettings>>>;
}

const PLENTY: Plan = { limit: 1_000_000, per: 'second' };

export class Deployment {
  readonly problems: string[] = [];
  readonly #directory = mkdtempSync(join(tmpdir(), 'ds-gateway-test-'));
  readonly #servers: Server[] = [];
  #gateways: readonly Gateway[] = [];
  #internal: readonly string[] = [];

  /** Every route leads to the service `shop`. */
  async open({
    gateways = 1,
    plan = PLENTY,
    routes = {},
    ca,
    trustedProxies = 0,
  }: DeploymentOptions = {}): Promise<void> {
    const names = Array.from({ length: gateways }, (_, index) => `g${index}`);
    const ports = await freePorts(2 * gateways);
    this.#internal = names.map((_, index) => `127.0.0.1:${ports[2 * index]}`);
    const addresses = names.map((name, index) => {
      return [
        name,
        { listen: `127.0.0.1:${ports[2 * index + 1]}`, internal: this.#internal[index]! },
      ];
    });
    const shop = Object.entries(routes).map(([path, route]) => {
      return [path, { service: 'shop', timeoutMs: 60_000, ...route }];
    });
    const callers = ['ada', 'ben'].map((name) => {
      return [name, { plan: 'standard', keyHash: createHash('sha256').update(name).digest('hex') }];
    });
    const settings: Settings = {
      gateways: Object.fromEntries(addresses),
      plans: { standard: plan },
      callers: Object.fromEntries(callers),
      routes: Object.fromEntries(shop),
      trustedProxies,
    };
    const key = new Uint8Array(32);
    const options = {
      settings,
      key,
      ca,
      servicesFile: this.#file,
      onProblem: collectInto(this.problems),
    };
    this.#gateways = await Promise.all(names.map((self) => openGateway({ ...options, self })));
  }

  get #file(): string {
    return join(this.#directory, 'services.json');
  }

  /** Starts a fake backend. */
  async serve(
    serve: Serve,
    tls?: { cert: string; key: string },
  ): Promise<{ url: string; stop(): Promise<void> }> {
    const listener: Serve = (request, response) => {
      if (request.url === '/ready') response.end();
      else serve(request, response);
    };
    const server = tls ? createTlsServer(tls, listener) : createServer(listener);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    this.#servers.push(server);
    const url = `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return { url, stop: () => stop(server) };
  }

  /** Writes the services file. */
  name(...urls: readonly string[]): void {
    writeFileSync(this.#file, JSON.stringify({ shop: urls }));
  }

  writeServices(text: string): void {
    writeFileSync(this.#file, text);
  }

  /** The URL of the first gateway. */
  get url(): string {
    return this.#gateways[0]!.url;
  }

  /** Sends a request to a gateway, as Ada by default. */
  ask(path: string, init: RequestInit = {}, gateway = 0): Promise<Response> {
    const headers = { 'x-api-key': 'ada', ...(init.headers as Record<string, string>) };
    return fetch(`${this.#gateways[gateway]!.url}${path}`, { ...init, headers });
  }

  /** Shows a route with `cacheMs` that a page is public, so that the next request fills the cache. */
  async discover(path: string): Promise<void> {
    await (await this.ask(path, { headers: { 'x-api-key': 'ben' } })).text();
  }

  askInside(path: string): Promise<Response> {
    return fetch(`http://${this.#internal[0]}${path}`);
  }

  drain(noticeMs: number): Promise<void> {
    return this.#gateways[0]!.drain(noticeMs);
  }

  async close(): Promise<void> {
    await Promise.all(this.#gateways.map((gateway) => gateway.drain(0)));
    await Promise.all(this.#servers.map(stop));
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

async function stop(server: Server): Promise<void> {
  const stopped = new Promise((resolve) => server.close(resolve));
  server.closeAllConnections();
  await stopped;
}

export async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await holds())) await new Promise((resolve) => setTimeout(resolve, 20));
}

/** Leaves out changes of backend health, because any check may time out on a busy machine. */
export function collectInto(problems: string[]): (problem: string) => void {
  return (problem) => {
    if (!problem.includes('its health check')) problems.push(problem);
  };
}
