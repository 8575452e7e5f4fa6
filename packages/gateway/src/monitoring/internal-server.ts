/** The server for probes, metrics and other gateways. Callers must not be able to reach it. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { CircuitState } from '@ds/resilience';
import type { Flow, Metrics } from './metrics.ts';

/** The state of a gateway or sidecar, and the response of `GET /status`. */
export interface GatewayStatus {
  /** Whether `/ready` answers 200. */
  readonly isReady: boolean;
  /** The other gateways that are connected. */
  readonly peers: readonly string[];
  /** Request counts since the start. */
  readonly flows: readonly Flow[];
  /** Circuit states by route and backend. */
  readonly breakers: Readonly<Record<string, Readonly<Record<string, CircuitState>>>>;
}

export interface Inspected {
  readonly metrics: Metrics;
  isReady(): boolean;
  status(): GatewayStatus;
  /** Answers any other request, or returns false. */
  serveOther?(request: IncomingMessage, response: ServerResponse): boolean;
}

export function createInternalServer({ metrics, isReady, status, serveOther }: Inspected): Server {
  return createServer((request, response) => {
    const [url] = request.url!.split('?');
    if (url === '/live') response.end('live');
    else if (url === '/ready') response.writeHead(isReady() ? 200 : 503).end();
    else if (url === '/metrics') {
      metrics.text().then(
        (text) => response.writeHead(200, { 'Content-Type': metrics.contentType }).end(text),
        (error: Error) => response.writeHead(500).end(error.message),
      );
    } else if (url === '/status') {
      response.writeHead(200, { 'Content-Type': 'application/json' });
      response.end(JSON.stringify(status()));
    } else if (!serveOther?.(request, response)) response.writeHead(404).end();
  });
}
