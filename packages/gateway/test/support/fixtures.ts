/** Servers, files and gateways that last for one test. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener, request } from 'node:http';
import { createServer as createTlsServer, get, type RequestOptions } from 'node:https';
import { type AddressInfo, connect, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { TlsOptions } from 'node:tls';
import { onTestFinished } from 'vitest';
import {
  type Gateway,
  type GatewayOptions,
  openGateway,
  type RouteSettings,
  type Settings,
} from '../../src/index.ts';
import { collectInto } from './deployment.ts';

/** Returns the port. */
export async function listen(server: Server, port = 0, host = '127.0.0.1'): Promise<number> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket) => sockets.add(socket.on('error', () => socket.destroy())));
  await once(server.listen(port, host), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return (server.address() as AddressInfo).port;
}

/** Starts a backend whose `/ready` passes, and returns its address. */
export async function backend(serve: RequestListener | string, tls?: TlsOptions): Promise<string> {
  const listener: RequestListener = (request, response) => {
    if (request.url === '/ready') response.end();
    else if (typeof serve === 'string') response.end(serve);
    else serve(request, response);
  };
  const port = await listen(tls ? createTlsServer(tls, listener) : createServer(listener));
  return `${tls ? 'https' : 'http'}://127.0.0.1:${port}`;
}

/** One gateway, whose public route `/` leads to the service `shop`. */
export function settingsFor(
  shop: NonNullable<Settings['services']>[string],
  route: Partial<RouteSettings> = {},
  more: Partial<Settings> = {},
): Settings {
  return {
    gateways: { g: { listen: '127.0.0.1:0', internal: '127.0.0.1:0' } },
    routes: { '/': { service: 'shop', public: true, timeoutMs: 60_000, ...route } },
    ...more,
    services: { shop, ...more.services },
  };
}

export async function open(
  settings: Settings,
  options: Partial<GatewayOptions> = {},
): Promise<Gateway & { readonly problems: readonly string[] }> {
  const problems: string[] = [];
  const onProblem = collectInto(problems);
  const gateway = await openGateway({ settings, onProblem, ...options });
  onTestFinished(() => gateway.close());
  return { ...gateway, problems };
}

/** Returns a function that writes a file into a temporary directory, and returns its path. */
export function files(): (name: string, contents: string | object) => string {
  const directory = mkdtempSync(join(tmpdir(), 'ds-gateway-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return (name, contents) => {
    const file = join(directory, name);
    writeFileSync(file, typeof contents === 'string' ? contents : JSON.stringify(contents));
    return file;
  };
}

export async function read(url: string, init?: RequestInit): Promise<string> {
  return (await fetch(url, init)).text();
}

/** A GET over a new TLS connection, unless `options` has an agent. */
export function readTls(url: string, options: RequestOptions): Promise<string> {
  return new Promise((resolve, reject) => {
    get(url, { agent: false, ...options }, (answer) => resolve(text(answer))).on('error', reject);
  });
}

/** Sends bytes, and returns all that arrives until the connection closes. */
export async function sendRaw(url: string, bytes: string): Promise<string> {
  const socket = connect(Number(new URL(url).port), '127.0.0.1').setEncoding('latin1');
  let received = '';
  socket.on('data', (part) => (received += part)).on('error', () => socket.destroy());
  socket.write(bytes, 'latin1');
  await new Promise((resolve) => socket.once('close', resolve));
  return received;
}

export interface Received {
  readonly status: number;
  /** `name: value`, with the name in lower case. */
  readonly lines: readonly string[];
  readonly body: string;
  /** The status and `Link` of each 1xx response. */
  readonly interim: readonly string[];
}

/** Unlike `fetch`, it sends any target and header, and keeps repeated lines apart. */
export function send(url: string, options: RequestOptions = {}, body?: string): Promise<Received> {
  const interim: string[] = [];
  return new Promise((resolve, reject) => {
    const asked = request(url, { agent: false, ...options }, (answer) => {
      const head = { status: answer.statusCode!, lines: linesOf(answer.rawHeaders), interim };
      text(answer).then((received) => resolve({ ...head, body: received }), reject);
    });
    asked.on('information', (it) => interim.push(`${it.statusCode} ${it.headers.link}`));
    asked.on('error', reject).end(body);
  });
}

export function linesOf(rawHeaders: readonly string[]): string[] {
  return rawHeaders.flatMap((name, index) =>
    index % 2 === 0 ? [`${name.toLowerCase()}: ${rawHeaders[index + 1]}`] : [],
  );
}
