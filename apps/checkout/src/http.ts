/** JSON-over-HTTP calls between the shop's processes, with fault injection and tracing. */
import {
  createServer,
  request as httpRequest,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { NonRetryableError } from '@ds/saga';
import { context, propagation, ROOT_CONTEXT, type Span, SpanKind, trace } from '@opentelemetry/api';
import { inSpan, markFailed } from './tracing.ts';

const METHOD = { 'http.request.method': 'POST' };
const STATUS = 'http.response.status_code';

export interface Reach {
  readonly signal: AbortSignal;
}

/** Thrown by a route to reject a request permanently, without any effect. */
export class Refused extends Error {}

/** An error response from a service. */
export class ServiceError extends Error {
  override readonly name = 'ServiceError';
  /** Whether a retry may succeed. */
  readonly isTransient: boolean;
  /** What the service said, without its address. */
  readonly reason: string;

  constructor(url: string, status: number, reason: string) {
    super(`${url}: ${status} ${reason}`);
    this.reason = reason;
    this.isTransient = status === 503;
  }
}

/** @throws {NonRetryableError} on a rejection; after any other error the outcome is unknown */
export function ask(url: string, body: unknown, signal?: AbortSignal): Promise<unknown> {
  // Polls for the page and the audit belong to no order, and start no trace.
  if (trace.getActiveSpan() === undefined) return post(url, body, signal);
  const options = { kind: SpanKind.CLIENT, attributes: { ...METHOD, 'url.full': url } };
  return inSpan(`POST ${new URL(url).pathname}`, options, (span) => post(url, body, signal, span));
}

async function post(
  url: string,
  body: unknown,
  signal?: AbortSignal,
  span?: Span,
): Promise<unknown> {
  const headers: Record<string, string> = {};
  propagation.inject(context.active(), headers);
  // With `fetch`, these calls would cost the coordinator about as much processor time as its sagas.
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = httpRequest(url, { method: 'POST', headers, signal }, resolve);
    request.on('error', reject).end(JSON.stringify(body));
  });
  const status = response.statusCode!;
  span?.setAttribute(STATUS, status);
  const answer = await text(response);
  const isJson = response.headers['content-type'] === 'application/json';
  const { result, error = 'refused' } = isJson ? JSON.parse(answer) : { error: answer };
  if (status === 409) throw new NonRetryableError(error);
  if (status !== 200) throw new ServiceError(url, status, error);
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
  const respond = async (
    name: string,
    request: IncomingMessage,
    response: ServerResponse,
    span?: Span,
  ): Promise<void> => {
    const luck = Math.random() * 100;
    const answer = (status: number, body: object): void => {
      span?.setAttribute(STATUS, status);
      if (span && status >= 500) markFailed(span, String(status));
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
  };
  const server = createServer((request, response) => {
    const name = request.url!.slice(1);
    if (!Object.hasOwn(routes, name)) return otherwise(request, response);
    const caller = propagation.extract(ROOT_CONTEXT, request.headers);
    if (trace.getSpan(caller) === undefined) return respond(name, request, response);
    const options = { kind: SpanKind.SERVER, attributes: { ...METHOD, 'http.route': `/${name}` } };
    return inSpan(
      `POST /${name}`,
      options,
      (span) => respond(name, request, response, span),
      caller,
    );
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
