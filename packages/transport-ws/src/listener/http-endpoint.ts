/**
 * Accepts clients over server-sent events and long polling, at the URL of the WebSocket.
 *
 * Every request has the query parameter `ds_fallback` last. A GET is a probe (carrier-fallback.ts).
 * A POST has the header `ds-request: ACTION SEQUENCE SECRET`:
 *
 *     sse 0            opens a connection; each event of the response is base64 of its next bytes
 *     polling 0        opens a connection; the response is its first bytes
 *     poll N SECRET    acknowledges N bytes in all, and waits for the next; none means closed
 *     send N SECRET    the body is the client's next bytes; a repeated N is ignored
 *
 * The bytes are records (http-records.ts). The node's first frame is the connection's random
 * secret, which travels in a header because URLs are logged. All later frames are those of a
 * WebSocket, so the handshake, authentication and ordering are the same. A connection is never
 * resumed: after any loss both sides see `down`, and then a new incarnation.
 *
 * Any origin may connect, as with a WebSocket. Connections are opened by POST, which always has an
 * `Origin`, so upgrade-request.ts withholds cookies from other sites in the same way.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { randomBytes } from '../client/browser-socket.ts';
import type { Carrier } from '../client/carrier-fallback.ts';
import type { UpgradingServer } from '../node/listen-options.ts';
import { claimConnection, interceptRequests } from '../node/request-interception.ts';
import type { ListenOptions } from '../node/server-socket.ts';
import { HttpServerSocket } from './http-server-socket.ts';

const MARKER = /[?&]ds_fallback=\w{1,32}$/;
const COMMAND = /^(sse|polling|poll|send) (\d{1,15})(?: ([\da-f]{32}))?$/;

export interface HttpEndpointOptions extends ListenOptions {
  readonly fallbacks: readonly Carrier[];
}

export class HttpEndpoint {
  readonly #options: HttpEndpointOptions;
  readonly #server: UpgradingServer;
  /** Connections by secret. */
  readonly #sockets = new Map<string, HttpServerSocket>();
  readonly #unauthenticated = new Set<string>();
  /** Stops answering requests. The listener closes the connections first. */
  readonly close: () => void;

  constructor(server: UpgradingServer, options: HttpEndpointOptions) {
    this.#options = options;
    this.#server = server;
    const path = 'server' in options.listen ? options.listen.path : undefined;
    this.close = interceptRequests(server, path, (request, response) => {
      const isOurs = MARKER.test(request.url ?? '');
      if (isOurs) this.#answer(request, response);
      return isOurs;
    });
  }

  /** Whether a connection still needs requests to be answered. */
  get isInUse(): boolean {
    return this.#sockets.size > 0;
  }

  #answer(request: IncomingMessage, response: ServerResponse): void {
    const { method, headers } = request;
    const command = method === 'POST' ? COMMAND.exec(String(headers['ds-request'])) : null;
    const [, action, sequence, secret = ''] = command ?? [];
    const socket = this.#sockets.get(secret);
    // `no-transform` keeps a proxy from compressing the stream, which would withhold events.
    response.setHeader('cache-control', 'no-store, no-transform');
    if (headers.origin !== undefined) {
      response.setHeader('access-control-allow-origin', headers.origin);
      response.setHeader('access-control-allow-credentials', 'true');
    }
    // Only an authenticated client may keep a TCP connection.
    if (!socket?.isAuthenticated) response.setHeader('connection', 'close');
    if (method === 'OPTIONS') {
      response.setHeader('access-control-allow-headers', 'ds-request');
      response.writeHead(204, { 'access-control-max-age': '7200' }).end();
    } else if (method === 'GET') {
      // A client would otherwise mistake the rejection of its WebSocket for a proxy's.
      response.writeHead(this.#isFull() ? 503 : 204).end();
    } else if (action === 'sse' || action === 'polling') {
      this.#open(action, request, response);
    } else if (socket === undefined) {
      response.writeHead(command ? 410 : 400).end();
    } else {
      claimConnection(this.#server, request.socket);
      if (action === 'poll') socket.poll(Number(sequence), response);
      else socket.receive(Number(sequence), request, response);
    }
  }

  #isFull(): boolean {
    return this.#unauthenticated.size >= this.#options.maxHandshakes;
  }

  #open(carrier: 'sse' | 'polling', request: IncomingMessage, response: ServerResponse): void {
    const { fallbacks, refused, connected } = this.#options;
    if (!fallbacks.includes(carrier)) {
      response.writeHead(404).end();
      return;
    }
    if (this.#isFull()) {
      refused('too-many-handshakes');
      response.writeHead(503).end();
      return;
    }
    const secret = Buffer.from(randomBytes(16)).toString('hex');
    const authenticated = (): void => void this.#unauthenticated.delete(secret);
    const gone = (): void => {
      this.#unauthenticated.delete(secret);
      this.#sockets.delete(secret);
    };
    claimConnection(this.#server, request.socket);
    const options = { ...this.#options, carrier, secret, authenticated, gone };
    const socket = new HttpServerSocket(options, response);
    this.#sockets.set(secret, socket);
    this.#unauthenticated.add(secret);
    const url = request.url!.replace(MARKER, '');
    connected(socket, { url, headers: request.headers, socket: request.socket });
  }
}
