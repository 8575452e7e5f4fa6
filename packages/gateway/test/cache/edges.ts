/** Caches on an in-memory network, in front of a scripted service, with a clock that can jump. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';
import { type Clock, systemClock } from '@ds/clock';
import type { ObjectStore } from '@ds/objects';
import { MemoryNetwork } from '@ds/transport/memory';
import type { CacheControls } from '../../src/cache/controls.ts';
import { openEdgeCache } from '../../src/cache/edge-cache.ts';
import { PURGE_TIMEOUT_MS } from '../../src/cache/preloader.ts';
import type { ProxyRequest, ProxyResponse } from '../../src/http/exchange.ts';
import type {
  CacheStorageSettings,
  RouteCacheSettings,
} from '../../src/settings/cache-settings.ts';

export interface Reply {
  readonly status?: number;
  readonly headers?: IncomingHttpHeaders;
  /** @default the number of the request at the service */
  readonly body?: string | Buffer | Readable;
}

export interface Seen {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

export interface Edge extends CacheControls {
  /** Resolves with the response, whose body may still be a stream. */
  ask(
    path: string,
    headers?: IncomingHttpHeaders,
    method?: string,
    signal?: AbortSignal,
  ): Promise<ProxyResponse>;
  get(path: string, headers?: IncomingHttpHeaders, method?: string): Promise<Seen>;
  text(path: string, headers?: IncomingHttpHeaders): Promise<string>;
  close(): Promise<void>;
}

export interface EdgeOptions {
  readonly route?: RouteCacheSettings;
  readonly storage?: CacheStorageSettings;
  readonly objects?: ObjectStore;
}

export const MINUTE = { 'cache-control': 'max-age=60' };

export class Edges {
  readonly network: MemoryNetwork = new MemoryNetwork();
  /** The requests that reached the service. */
  readonly requests: ProxyRequest[] = [];
  readonly problems: string[] = [];
  reply: (request: ProxyRequest) => Reply | Promise<Reply> = () => ({ headers: MINUTE });
  readonly #names: readonly string[];
  readonly #open = new Set<Edge>();
  #skippedMs = 0;
  readonly #clock: Clock = {
    now: () => systemClock.now() + this.#skippedMs,
    monotonic: () => systemClock.monotonic() + this.#skippedMs,
    // A pause of this process must not make a preload give up on the other gateways.
    setTimer: (delayMs, fire) =>
      systemClock.setTimer(delayMs === PURGE_TIMEOUT_MS ? 60_000 : delayMs, fire),
  };

  constructor(...names: string[]) {
    this.#names = names;
  }

  skip(seconds: number): void {
    this.#skippedMs += seconds * 1_000;
  }

  /** Opens all gateways, and waits until each has heard from all others. */
  async openAll(options?: EdgeOptions): Promise<Edge[]> {
    const edges = await Promise.all(this.#names.map((name) => this.open(name, options)));
    for (const edge of edges) await edge.purge({ tag: 'nothing' }, { timeoutMs: 60_000 });
    return edges;
  }

  async open(
    self: string,
    { route = { cache: {} }, storage = {}, objects }: EdgeOptions = {},
  ): Promise<Edge> {
    const transport = this.network.join(self);
    const addresses = { listen: '127.0.0.1:0', internal: '127.0.0.1:0' };
    const settings = {
      gateways: Object.fromEntries(this.#names.map((name) => [name, addresses])),
      routes: { '/': { service: 'shop', ...route }, '/api': { service: 'shop' } },
      cache: storage,
    };
    const cache = await openEdgeCache({
      self,
      transport,
      settings: () => settings,
      options: { clock: this.#clock, objects },
      onProblem: (problem) => this.problems.push(problem),
    });
    const responder = cache.wrap('/', settings.routes['/'], async (request) => {
      const count = String(this.requests.push(request));
      const { status = 200, headers = {}, body = count } = await this.reply(request);
      return {
        status,
        headers: { ...headers },
        body: typeof body === 'string' ? Buffer.from(body) : body,
      };
    });
    const edge: Edge = {
      ...cache.controls,
      async ask(path, given = {}, method = 'GET', signal = new AbortController().signal) {
        const headers = { 'x-forwarded-proto': 'http', 'x-forwarded-host': 'shop.test', ...given };
        const request = { method, path, headers, body: Buffer.alloc(0) };
        return responder(request, { priority: 'normal', signal });
      },
      get: async (...args) => read(await edge.ask(...args)),
      text: async (...args) => (await edge.get(...args)).text,
      close: async () => {
        this.#open.delete(edge);
        await cache.close();
        await transport.close();
      },
    };
    this.#open.add(edge);
    return edge;
  }

  /** Makes the service wait with its replies until the returned function is called. */
  hold(): () => void {
    const { reply } = this;
    let release = (): void => {};
    const released = new Promise<void>((resolve) => (release = resolve));
    this.reply = async (request) => {
      await released;
      return reply(request);
    };
    return release;
  }

  async close(): Promise<void> {
    for (const edge of this.#open) await edge.close();
  }
}

export async function read({ status, headers, body }: ProxyResponse): Promise<Seen> {
  const bytes = Buffer.isBuffer(body) ? body : Buffer.concat(await body.toArray());
  return { status, headers, text: bytes.toString('latin1') };
}

export async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await holds())) await new Promise((resolve) => setTimeout(resolve, 2));
}
