/** The server for callers: TLS termination, limits on slow requests, and WebSocket upgrades. */
import {
  createServer,
  IncomingMessage,
  type RequestListener,
  type Server,
  ServerResponse,
} from 'node:http';
import { createServer as createTlsServer, Server as TlsServer } from 'node:https';
import type { Socket } from 'node:net';
import { declaresBody } from './framing.ts';
import { Listening } from './listening.ts';
import type { ConnectionSettings } from './settings.ts';
import type { TlsMaterial } from './tls-files.ts';

export const MAX_CONNECTIONS = 100_000;
const HEADERS_TIMEOUT_MS = 60_000;
const TLS_HANDSHAKE_TIMEOUT_MS = 10_000;
const REQUEST_TIMEOUT_MS = 300_000;
/** Longer than the 60 s of common load balancers, so that they close an idle connection first. */
const KEEP_ALIVE_MS = 75_000;

/**
 * Node hands every request with an `Upgrade` header to the `upgrade` listener, without its body.
 * Clients offer `h2c` on ordinary requests, so only a WebSocket handshake keeps the flag.
 */
class CallerRequest extends IncomingMessage {
  // Not a private field, because the base constructor already calls the setter.
  declare offersUpgrade: boolean;

  get upgrade(): boolean {
    if (!this.offersUpgrade || this.method === 'CONNECT') return this.offersUpgrade;
    const isHandshake = this.method === 'GET' && this.httpVersion === '1.1' && !declaresBody(this);
    return isHandshake && this.headers.upgrade?.toLowerCase() === 'websocket';
  }

  set upgrade(value: boolean) {
    this.offersUpgrade = value;
  }
}

export function isWebSocket(request: IncomingMessage): boolean {
  return (request as CallerRequest).upgrade === true;
}

export class HttpListener extends Listening {
  readonly #server: Server;

  /** @param tls with `ca`, callers must present a certificate that it issued */
  constructor(serve: RequestListener, tls: TlsMaterial | undefined) {
    const options = {
      IncomingMessage: CallerRequest,
      insecureHTTPParser: false,
      connectionsCheckingInterval: 500,
      keepAliveTimeout: KEEP_ALIVE_MS,
      // TCP keep-alive ends tunnels and event streams whose caller has vanished.
      keepAlive: true,
      keepAliveInitialDelay: 60_000,
    };
    const secure = { ...tls, requestCert: !!tls?.ca, handshakeTimeout: TLS_HANDSHAKE_TIMEOUT_MS };
    const server = tls ? createTlsServer({ ...options, ...secure }) : createServer(options);
    super(server);
    this.#server = server as Server;
    // Node would silently ignore further headers. Their total size is limited anyway.
    this.#server.maxHeadersCount = 0;
    this.#server.on('request', serve).on('checkContinue', serve);
    this.#server.on('upgrade', (request, socket, head) => {
      const response = responseToUpgrade(request, socket as Socket, head);
      if (response) serve(request, response);
    });
  }

  get url(): string {
    return `${this.#server instanceof TlsServer ? 'https' : 'http'}://${this.address}`;
  }

  configure(settings: ConnectionSettings): void {
    const { headersTimeoutMs = HEADERS_TIMEOUT_MS, requestTimeoutMs = REQUEST_TIMEOUT_MS } =
      settings;
    this.#server.headersTimeout = Math.min(headersTimeoutMs, requestTimeoutMs);
    this.#server.requestTimeout = requestTimeoutMs;
    this.#server.maxConnections = settings.maxConnections ?? MAX_CONNECTIONS;
  }

  /** Sets the certificate for new connections. */
  readonly useTls = (tls: TlsMaterial): void => {
    (this.#server as TlsServer).setSecureContext(tls);
  };
}

/** Lets a handshake pass through the pipeline. Any response but 101 closes the connection. */
function responseToUpgrade(
  request: IncomingMessage,
  socket: Socket,
  head: Buffer,
): ServerResponse | undefined {
  socket.on('error', () => socket.destroy());
  if (head.length > 0) socket.unshift(head);
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  try {
    response.assignSocket(socket);
  } catch {
    // The handshake was pipelined behind a request whose response still owns the socket.
    socket.destroy();
    return undefined;
  }
  socket.on('drain', () => response.emit('drain'));
  return response.once('finish', () => socket.destroySoon());
}
