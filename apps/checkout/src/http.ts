/** JSON-over-HTTP calls between the shop's processes, with fault injection. */
import { createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { NonRetryableError } from '@ds/saga';

export interface Reach {
  readonly signal: AbortSignal;
}

/** Thrown by a route to reject a request permanently, without any effect. */
export class Refused extends Error {}

/** An error response from a service. */
export class ServiceError extends Error {
  /** Whether a retry may succeed. */
  readonly isTransient: boolean;

  constructor(message: string, status: number) {
    super(message);
    this.isTransient = status === 503;
  }
}

/** @throws {NonRetryableError} on a rejection; after any other error the outcome is unknown */
export async function ask(url: string, body: unknown, signal?: AbortSignal): Promise<unknown> {
  const request = { method: 'POST', body: JSON.stringify(body) };
  const response = await fetch(url, signal ? { ...request, signal } : request);
  const answer = await response.text();
  const isJson = response.headers.get('content-type') === 'application/json';
  const { result, error = 'refused' } = isJson ? JSON.parse(answer) : { error: answer };
  if (response.status === 409) throw new NonRetryableError(error);
  if (!response.ok) throw new ServiceError(`${url}: ${response.status} ${error}`, response.status);
  return result;
}

export type Routes = Readonly<Record<string, (body: never) => unknown>>;

export interface ServeOptions {
  /** 0 picks a free port. */
  readonly port: number;
  /** The percentage of requests that fail, half of them after taking effect. */
  readonly failures?: number;
  /** Handles unmatched routes. @default responds with 404 */
  readonly otherwise?: RequestListener;
}

/** Serves `routes` over HTTP, and resolves with the port. */
export async function serve(routes: Routes, options: ServeOptions): Promise<number> {
  const { port, failures = 0, otherwise = notFound } = options;
  const server = createServer(async (request, response) => {
    const name = request.url!.slice(1);
    if (!Object.hasOwn(routes, name)) return otherwise(request, response);
    const luck = Math.random() * 100;
    const answer = (status: number, body: object): void => {
      // Injects a lost response: the request was processed, but the caller cannot know.
      if (luck < failures / 2) request.socket.destroy();
      else
        response
          .writeHead(status, { 'Content-Type': 'application/json' })
          .end(JSON.stringify(body));
    };
    if (luck > 100 - failures / 2) return answer(503, { error: 'temporarily unavailable' });
    try {
      answer(200, { result: (await routes[name]!((await bodyOf(request)) as never)) ?? null });
    } catch (error) {
      answer(error instanceof Refused ? 409 : 500, { error: (error as Error).message });
    }
  });
  await listening(server, port);
  return (server.address() as AddressInfo).port;
}

const notFound: RequestListener = (_, response) => void response.writeHead(404).end();

async function bodyOf(request: IncomingMessage): Promise<unknown> {
  const body = await text(request);
  return body === '' ? null : JSON.parse(body);
}

function listening(server: Server, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject).listen(port, '127.0.0.1', resolve);
  });
}
