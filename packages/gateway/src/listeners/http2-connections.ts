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
  type ServerHttp2Session,
} from 'node:http2';
import type { TLSSocket } from 'node:tls';
import { endlessResponses } from './http1-connections.ts';

const MAX_STREAMS = 256;
/** Node counts queued bodies, and refuses streams beyond this. Cached bodies are not copied. */
const MAX_SESSION_MEGABYTES = 32_768;
/** How long a client has to close a connection that the gateway has ended. */
const LINGER_MS = 10_000;

export class Http2Connections {
  requestTimeoutMs = 0;
  keepAliveTimeoutMs = 0;
  /** It never listens: the TLS server hands it the connections that chose `h2`. */
  readonly #server = createServer({
    maxSessionMemory: MAX_SESSION_MEGABYTES,
    // Browsers send each cookie as a field of its own. This is the limit of HTTP/1.1.
    maxHeaderListPairs: 2_000,
    settings: { maxConcurrentStreams: MAX_STREAMS },
  });
  readonly #sessions = new Set<ServerHttp2Session>();
  readonly #responses = new Set<Http2ServerResponse>();

  constructor(serve: RequestListener) {
    const onRequest = (request: Http2ServerRequest, response: Http2ServerResponse): void => {
      this.#track(request, response);
      serve(request as unknown as IncomingMessage, response as unknown as ServerResponse);
    };
    this.#server.on('request', onRequest).on('checkContinue', onRequest);
    this.#server.on('session', (session) => {
      this.#sessions.add(session);
      session.once('close', () => this.#sessions.delete(session));
      session.setTimeout(this.keepAliveTimeoutMs, () => session.close());
    });
  }

  add(socket: TLSSocket): void {
    socket.once('finish', () => {
      const timer = setTimeout(() => socket.destroy(), LINGER_MS).unref();
      socket.once('close', () => clearTimeout(timer));
    });
    this.#server.emit('connection', socket);
  }

  /** Sends GOAWAY. Each connection closes after its open streams. */
  retire(): void {
    for (const session of this.#sessions) session.close();
  }

  closeEndlessStreams(): void {
    for (const response of this.#responses) {
      if (endlessResponses.has(response)) response.stream.close(constants.NGHTTP2_CANCEL);
    }
  }

  #track(request: Http2ServerRequest, response: Http2ServerResponse): void {
    const { stream } = request;
    const expire = (): void => {
      if (!stream.state.remoteClose) stream.destroy(new Error('the request took too long'));
    };
    const timer = stream.endAfterHeaders ? undefined : setTimeout(expire, this.requestTimeoutMs);
    this.#responses.add(response);
    stream.once('close', () => {
      clearTimeout(timer);
      this.#responses.delete(response);
    });
  }
}
