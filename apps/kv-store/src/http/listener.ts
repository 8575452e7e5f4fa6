/**
 * The HTTP listener: connection limits, slow-client timeouts and graceful shutdown. Routing is in
 * routes.ts; the node enforces operation timeouts.
 *
 * Invariant: `close` resolves and leaves no connection open, regardless of client behaviour.
 */
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Clock } from '@ds/clock';
import type { Certificate } from '../server/certificate.ts';
import { HttpHandler, type HttpHandlerOptions } from './routes.ts';

export interface HttpServerOptions extends HttpHandlerOptions {
  /** @default '127.0.0.1' */
  readonly host?: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** Enables TLS. */
  readonly certificate?: Certificate | undefined;
  /** Maximum open connections. @default 4_096 */
  readonly maxConnections?: number;
  /** Keep-alive timeout. Clients should use a shorter one. @default 65_000 */
  readonly keepAliveMs?: number;
}

const MAX_HEADER_BYTES = 16 * 1024;
const HEADERS_WITHIN_MS = 10_000;
const REQUEST_WITHIN_MS = 30_000;

/** A listening server. */
export interface HttpServer extends AsyncDisposable {
  readonly host: string;
  readonly port: number;
  readonly url: string;
  /** Drains in-flight requests for up to `withinMs`, then closes all connections. Idempotent. */
  close(withinMs?: number): Promise<void>;
}

/** Starts listening. Rejects with the system error if the port is in use. */
export async function openHttpServer(options: HttpServerOptions): Promise<HttpServer> {
  const { host = '127.0.0.1', port, clock, keepAliveMs = 65_000, maxConnections = 4_096 } = options;
  const handler = new HttpHandler(options);
  const { certificate } = options;
  const create = certificate ? certificate.createServer.bind(certificate) : createServer;
  const server = create({
    maxHeaderSize: MAX_HEADER_BYTES,
    headersTimeout: HEADERS_WITHIN_MS,
    requestTimeout: REQUEST_WITHIN_MS,
    keepAliveTimeout: keepAliveMs,
    connectionsCheckingInterval: 5_000,
    noDelay: true,
  });
  server.on('request', (request, response) => handler.handle(request, response));
  server.maxConnections = maxConnections;
  await listen(server, port, host);
  const bound = (server.address() as AddressInfo).port;
  let closing: Promise<void> | undefined;
  const close = (withinMs = 2_000): Promise<void> => {
    handler.close();
    closing ??= closeServer(server, clock, withinMs);
    return closing;
  };
  const shownHost = host.includes(':') ? `[${host}]` : host;
  const url = `${certificate ? 'https' : 'http'}://${shownHost}:${bound}`;
  return { host, port: bound, url, close, [Symbol.asyncDispose]: () => close() };
}

export function listen(server: Server, port: number, host: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ port, host, exclusive: true }, () => {
      server.off('error', reject);
      resolve();
    });
  });
}

async function closeServer(server: Server, clock: Clock, withinMs: number): Promise<void> {
  const closed = new Promise<void>((resolve) => server.close(() => resolve()));
  server.closeIdleConnections();
  const timer = clock.setTimer(withinMs, () => server.closeAllConnections());
  await closed;
  timer.cancel();
}
