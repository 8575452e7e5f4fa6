/** The requests and responses that pass between the stages of the pipeline. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';
import type { Priority } from '@ds/ratelimit';

export interface ProxyRequest {
  readonly method: string;
  /** The public path and query. A route's `rewrite` is applied later. */
  readonly path: string;
  /** As the backend will receive them; see forwarding.ts. */
  readonly headers: IncomingHttpHeaders;
  /** Empty if there is none. A stream can be sent only once. */
  readonly body: Buffer | Readable;
  /** Set for a WebSocket handshake. The body of its 101 response is the backend's socket. */
  readonly upgrade?: 'websocket' | undefined;
  /** Set once the caller has authenticated its connection, and not each request. */
  readonly connection?: CallerConnection | undefined;
  /** Stands for the caller's HTTP/2 connection, which other requests share. */
  readonly multiplexed?: object | undefined;
  readonly observer?: RequestObserver | undefined;
  /** Called whenever the request is about to be written to a backend. */
  readonly onSent?: (() => void) | undefined;
}

/** A caller's connection that needs backend connections of its own; see private-connections.ts. */
export interface CallerConnection {
  /** Unique among all connections. */
  readonly key: string;
  /** Calls `listener` when the caller's connection has closed, or another user takes it over. */
  onEnd(listener: () => void): void;
}

/** Learns what happens to a request before its final response. */
export interface RequestObserver {
  /** The address of the backend that was asked last. */
  backend: string | undefined;
  /** Receives a 1xx response. */
  interim(status: number, headers: IncomingHttpHeaders): void;
}

/** No stage may change a response, because a cache shares it between requests. */
export interface ProxyResponse {
  readonly status: number;
  /** End-to-end fields only. field-lines.ts explains how repeated ones are kept. */
  readonly headers: IncomingHttpHeaders;
  /** A stream must be read or discarded, or it holds its connection. */
  readonly body: Buffer | Readable;
  readonly isCached?: boolean;
}

export interface ForwardOptions {
  readonly priority: Priority;
  /** Aborts when the caller disconnects. It may be a getter that creates the signal on first use. */
  readonly signal: AbortSignal;
}

/** Asks a route's service. Rejects if the service is overloaded or does not respond. */
export type Forward = (request: ProxyRequest, options: ForwardOptions) => Promise<ProxyResponse>;

/** Answers a route's requests, from a cache or through a {@link Forward}. */
export type Responder = (
  request: ProxyRequest,
  options: ForwardOptions,
) => ProxyResponse | Promise<ProxyResponse>;

export function hasBody({ body }: ProxyRequest): boolean {
  return !Buffer.isBuffer(body) || body.length > 0;
}

export function isEventStream(headers: IncomingHttpHeaders): boolean {
  return /^text\/event-stream\b/i.test(headers['content-type'] ?? '');
}

/** Releases a response that will not be read. */
export function discard({ body }: ProxyResponse): void {
  if (!Buffer.isBuffer(body)) body.destroy();
}

export const NO_BODY: Buffer = Buffer.alloc(0);
