/**
 * Assembles a gateway with two servers: a public one for callers, and an internal one that must not
 * be exposed. The internal server carries traffic between gateways, and serves `/live`, `/ready`,
 * `/metrics` and `/status` (JSON, for dashboards).
 */
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { HashRing } from '@ds/hashring';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import type { CircuitState } from '@ds/resilience';
import { openWebSocketTransport } from '@ds/transport-ws';
import { BackendClient } from './backend.ts';
import { Discovery } from './discovery.ts';
import { Gateway } from './gateway.ts';
import { type Flow, Metrics } from './metrics.ts';
import type { Settings } from './settings.ts';

export interface OpenGatewayOptions {
  /** This gateway's name in the settings. */
  readonly self: string;
  readonly settings: Settings;
  /** The file that lists each service's backends; see discovery.ts. */
  readonly servicesFile: string;
  /** The secret that the gateways share: 16 bytes or more. */
  readonly key: Uint8Array;
  /** PEM certificates to trust for HTTPS backends. @default those of Node.js */
  readonly ca?: string | undefined;
  readonly onProblem: (problem: string) => void;
}

export interface OpenGateway {
  /** The public URL. */
  readonly url: string;
  /**
   * Graceful shutdown: fails `/ready`, keeps serving for `noticeMs` so that load balancers notice,
   * finishes requests in flight, and closes.
   */
  drain(noticeMs: number): Promise<void>;
}

/** The response of `GET /status`. */
export interface GatewayStatus {
  readonly flows: readonly Flow[];
  /** Circuit states by route and backend. */
  readonly breakers: Readonly<Record<string, Readonly<Record<string, CircuitState>>>>;
}

/** Time that responses in flight get to finish during shutdown. */
const GRACE_MS = 10_000;

export async function openGateway(options: OpenGatewayOptions): Promise<OpenGateway> {
  const { self, settings, servicesFile: file, key, onProblem } = options;
  const { gateways, plans } = settings;
  const here = gateways[self];
  if (!here) throw new RangeError(`there is no gateway '${self}' in the settings`);
  const metrics = new Metrics();
  const client = new BackendClient(options.ca);
  let isReady = false;
  /** Without any backend, for example if the services file is invalid, every request would fail. */
  const hasBackends = (): boolean => gateway.routes.some(({ service }) => service.size > 0);

  const inner = createServer(async (request, response) => {
    const [url] = request.url!.split('?');
    if (url === '/live') response.end('live');
    else if (url === '/ready') response.writeHead(isReady && hasBackends() ? 200 : 503).end();
    else if (url === '/metrics') {
      response.writeHead(200, { 'Content-Type': metrics.contentType });
      response.end(await metrics.text());
    } else if (url === '/status') {
      response.writeHead(200, { 'Content-Type': 'application/json' });
      response.end(JSON.stringify(await status()));
    } else response.writeHead(404).end();
  });
  const transport = await openWebSocketTransport({
    self,
    key,
    listen: { server: inner, path: '/gateways' },
    peers: mapValues(gateways, ({ internal }) => `ws://${internal}/gateways`),
    onProblem: ({ message }) => onProblem(message),
  });

  // The ring assigns each caller to the gateway that holds its token bucket.
  const ring = new HashRing({ epoch: 1, nodes: Object.keys(gateways) });
  const limiters = mapValues(plans, ({ priority: _, ...limit }, name) => {
    return new DistributedLimiter({
      ...limit,
      name,
      transport,
      ownerOf: (who) => ring.ownerOf(who),
    });
  });
  const gateway = new Gateway({ settings, limiters, metrics, client });
  const status = async (): Promise<GatewayStatus> => ({
    flows: await metrics.flows(),
    breakers: Object.fromEntries(
      gateway.routes.map(({ path, service }) => [path, service.status()]),
    ),
  });
  const discovery = await Discovery.open({
    file,
    client,
    onProblem,
    onChange: (ready) => {
      for (const { path, service, serviceName } of gateway.routes) {
        const backends = Object.hasOwn(ready, serviceName) ? ready[serviceName]! : [];
        if (backends.length === 0) onProblem(`route '${path}': ${file} names no '${serviceName}'`);
        service.update(backends);
      }
    },
  });

  const serve: RequestListener = (request, response) => {
    if (!isReady) response.setHeader('Connection', 'close');
    gateway.serve(request, response);
  };
  const outer = createServer(serve);
  await listen(inner, here.internal);
  await listen(outer, here.listen);
  isReady = true;

  const { port } = outer.address() as AddressInfo;
  return {
    url: `http://${here.listen.replace(/\d+$/, String(port))}`,
    async drain(noticeMs) {
      isReady = false;
      await sleep(noticeMs);
      await close(outer);
      discovery.close();
      await Promise.all(Object.values(limiters).map((limiter) => limiter.close()));
      await transport.close();
      await close(inner);
    },
  };
}

function listen(server: Server, address: string): Promise<void> {
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address)!;
  return new Promise((resolve, reject) => {
    server.once('error', reject).listen(Number(port), host, resolve);
  });
}

async function close(server: Server): Promise<void> {
  const closed = new Promise((resolve) => server.close(resolve));
  // Keep-alive connections stay open after their response, so close them as they become idle.
  const idle = setInterval(() => server.closeIdleConnections(), 50);
  const graceTimer = setTimeout(() => server.closeAllConnections(), GRACE_MS);
  await closed;
  clearInterval(idle);
  clearTimeout(graceTimer);
}

function mapValues<From, To>(
  from: Readonly<Record<string, From>>,
  change: (value: From, name: string) => To,
): Record<string, To> {
  return Object.fromEntries(
    Object.entries(from).map(([name, value]) => [name, change(value, name)]),
  );
}
