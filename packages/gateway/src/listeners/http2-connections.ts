/**
 * The callers' HTTP/2 connections. Each stream passes through the pipeline like an HTTP/1.1
 * request, by way of Node's compatibility API, in which a request's `socket` stands for its stream.
 */
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import {
  constants,
  createServer,
  type Http2ServerRequest,
  type Http2ServerResponse,
  type Http2Session,
  type ServerHttp2Stream,
} from 'node:http2';
import type { TLSSocket } from 'node:tls';
import { endlessResponses } from './http1-connections.ts';
import { Http2Connection, type Http2Timeouts } from './http2-connection.ts';
import { MAX_HEADER_FIELDS, MAX_STREAMS, type OnRefusal } from './refusals.ts';
import { WINDOW_BYTES } from './upload-windows.ts';

/** Node counts queued bodies, and refuses streams beyond this. Cached bodies are not copied. */
const MAX_SESSION_MEGABYTES = 32_768;

export class Http2Connections {
  /**
   * It never listens: the TLS server hands it the connections that chose `h2`.
   *
   * `maxHeaderListSize` is not set. Node applies it only once the client has acknowledged it, and
   * then resets streams without a status or an event. Each connection checks the size instead.
   */
  readonly #server = createServer({
    maxSessionMemory: MAX_SESSION_MEGABYTES,
    maxHeaderListPairs: MAX_HEADER_FIELDS,
    settings: { maxConcurrentStreams: MAX_STREAMS, initialWindowSize: WINDOW_BYTES },
  });
  readonly #timeouts: () => Http2Timeouts;
  readonly #onRefusal: OnRefusal;
  readonly #connections = new Map<Http2Session | undefined, Http2Connection>();
  readonly #responses = new Set<Http2ServerResponse>();

  constructor(serve: RequestListener, timeouts: () => Http2Timeouts, onRefusal: OnRefusal) {
    const server = this.#server;
    this.#timeouts = timeouts;
    this.#onRefusal = onRefusal;
    const onRequest = (request: Http2ServerRequest, response: Http2ServerResponse): void => {
      this.#responses.add(response);
      request.stream.once('close', () => this.#responses.delete(response));
      serve(request as unknown as IncomingMessage, response as unknown as ServerResponse);
    };
    server.on('request', onRequest).on('checkContinue', onRequest);
    // A refused stream must not become a request, which would keep its headers in memory.
    const [toRequest] = server.listeners('stream');
    server.off('stream', toRequest!).on('stream', (stream, headers, flags, raw = []) => {
      // The value ignores case (RFC 9110, 10.1.1), but Node answers `100-Continue` with 417.
      if (headers.expect) headers.expect = headers.expect.toLowerCase();
      const connection = this.#connections.get(stream.session);
      if (connection?.admit(stream as ServerHttp2Stream, headers, raw))
        toRequest!.call(server, stream, headers, flags, raw);
      else stream.on('error', () => stream.destroy());
    });
  }

  add(socket: TLSSocket): void {
    this.#server.once('session', (session) => {
      const connection = new Http2Connection(session, socket, this.#timeouts, this.#onRefusal);
      this.#connections.set(session, connection);
      session.once('close', () => this.#connections.delete(session));
    });
    // This emits `session` synchronously.
    this.#server.emit('connection', socket);
  }

  /** Sends GOAWAY. Each connection closes after its open streams. */
  retire(): void {
    for (const connection of this.#connections.values()) connection.retire();
  }

  closeEndlessStreams(): void {
    for (const response of this.#responses) {
      if (endlessResponses.has(response)) response.stream.close(constants.NGHTTP2_CANCEL);
    }
  }
}
