/**
 * Accepts WebSocket connections on a dedicated port or a shared HTTP server.
 *
 * It limits the number of unauthenticated connections and the time until their upgrade. On a
 * dedicated port the limits apply from the first byte, or from the end of the TLS handshake, which
 * has its own timeout of the same length. On a shared server they apply from the upgrade request.
 *
 * Node leaves every upgrade request to the server's 'upgrade' listeners. On a shared server this
 * file therefore responds to a request for another path only if no other listener could. Under the
 * same condition it returns offers of other protocols to the server as ordinary requests.
 */
import { createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Clock, Timer } from '@ds/clock';
import { offAbort, onAbort } from '@ds/internal';
import type { HandlerErrorListener } from '@ds/transport';
import { type WebSocket, WebSocketServer } from 'ws';
import { pemOf } from '../authentication/tls-options.ts';
import type { RefusalReason } from '../connection/close-reason.ts';
import type { FrameSocket } from '../connection/frame-socket.ts';
import { WebSocketTransportError } from '../errors.ts';
import type {
  ResolvedListenOn,
  ResolvedPort,
  ServerTls,
  SharedServer,
  UpgradingServer,
} from './listen-options.ts';
import { NodeSocket, wsOptions } from './node-socket.ts';
import { declineOtherUpgrades } from './other-upgrades.ts';
import { onClaim } from './request-interception.ts';
import type { RawRequest } from './upgrade-request.ts';

const LIMITS = { maxHeaderSize: 8_192 };

export interface ListenOptions {
  readonly listen: ResolvedListenOn;
  readonly clock: Clock;
  readonly maxFrameBytes: number;
  /** Maximum bytes that a connection may send before authentication. */
  readonly maxUnauthenticatedBytes: number;
  readonly maxHandshakes: number;
  readonly handshakeTimeoutMs: number;
  readonly connected: (socket: FrameSocket, request: RawRequest) => void;
  /** Called when a connection is rejected before its WebSocket upgrade. */
  readonly refused: (reason: RefusalReason) => void;
  readonly signal: AbortSignal | undefined;
  /** Receives errors thrown by `listen.tls`. @default an unhandled rejection */
  readonly onHandlerError?: HandlerErrorListener | undefined;
}

export interface Listening {
  /** The bound port. It is 0 while a shared server is not listening. */
  readonly port: number;
  readonly server?: UpgradingServer;
  close(): Promise<void>;
}

export async function listen(options: ListenOptions): Promise<Listening> {
  const { listen: at } = options;
  return 'server' in at
    ? new SharedServerListener(options, at)
    : new DedicatedServer(options, at).open();
}

/** Tracks and limits unauthenticated connections, and upgrades them to WebSockets. */
class UnauthenticatedSockets {
  readonly #options: ListenOptions;
  readonly #wss: WebSocketServer;
  /** Unauthenticated connections, each with its upgrade timeout. */
  readonly #waiting = new Map<Duplex, Timer>();

  constructor(options: ListenOptions) {
    this.#options = options;
    const limits = wsOptions(options.maxFrameBytes);
    this.#wss = new WebSocketServer({ ...limits, noServer: true, clientTracking: false });
    this.#wss.on('wsClientError', (_error: Error, tcp: Duplex) => this.rejectConnection(tcp));
  }

  /** Registers a connection. Destroys it and returns false if `maxHandshakes` is reached. */
  arrived(tcp: Duplex): boolean {
    const { clock, maxHandshakes, handshakeTimeoutMs, refused } = this.#options;
    if (this.#waiting.size >= maxHandshakes) {
      refused('too-many-handshakes');
      tcp.destroy();
      return false;
    }
    const timer = clock.setTimer(handshakeTimeoutMs, () => {
      refused('handshake-timeout');
      tcp.destroy();
    });
    this.#waiting.set(tcp, timer);
    tcp.on('error', () => tcp.destroy());
    tcp.once('close', () => {
      timer.cancel();
      this.#waiting.delete(tcp);
    });
    return true;
  }

  upgrade(request: IncomingMessage, tcp: Duplex, head: Buffer): void {
    const { connected, maxUnauthenticatedBytes } = this.#options;
    this.#wss.handleUpgrade(request, tcp, head, (ws: WebSocket) => {
      this.#waiting.get(tcp)?.cancel();
      const authenticated = (): boolean => this.#waiting.delete(tcp);
      connected(new NodeSocket(ws, tcp, maxUnauthenticatedBytes, authenticated, 'none'), request);
    });
  }

  /** Stops tracking a connection that another listener on this server will handle. */
  handOff(tcp: Duplex): void {
    this.#waiting.get(tcp)?.cancel();
    this.#waiting.delete(tcp);
  }

  rejectConnection(tcp: Duplex): void {
    // A connection reset also raises an error, but does not count as a rejection.
    if (!tcp.destroyed) this.#options.refused('not-a-websocket');
    tcp.destroy();
  }

  /** Destroys unauthenticated connections. The transport closes authenticated ones. */
  close(): void {
    for (const tcp of this.#waiting.keys()) tcp.destroy();
  }
}

/** A dedicated HTTP server that accepts only WebSocket upgrades and the HTTP carriers. */
class DedicatedServer {
  readonly #options: ListenOptions;
  readonly #at: ResolvedPort;
  readonly #server: Server;
  readonly #unauthenticated: UnauthenticatedSockets;
  /** The TCP connections of HTTP carriers, which would otherwise delay closing. */
  readonly #claimed = new Set<Duplex>();

  constructor(options: ListenOptions, at: ResolvedPort) {
    this.#options = options;
    this.#at = at;
    const unauthenticated = new UnauthenticatedSockets(options);
    this.#unauthenticated = unauthenticated;
    const answer: RequestListener = (request, response) => {
      options.refused('not-a-websocket');
      response.writeHead(426, { connection: 'close' }).end(() => request.socket.destroy());
    };
    this.#server = at.tls ? tlsServer(at.tls, options, answer) : createServer(LIMITS, answer);
    this.#server.on(at.tls ? 'secureConnection' : 'connection', (tcp) =>
      unauthenticated.arrived(tcp),
    );
    this.#server.on('clientError', (_error, tcp) => {
      if (this.#claimed.has(tcp)) tcp.destroy();
      else unauthenticated.rejectConnection(tcp);
    });
    onClaim(this.#server, (tcp) => {
      if (this.#claimed.has(tcp)) return;
      unauthenticated.handOff(tcp);
      this.#claimed.add(tcp);
      tcp.once('close', () => this.#claimed.delete(tcp));
    });
    this.#server.on('upgrade', (request, tcp, head) => {
      if (isSharedPath(this.#server, pathOf(request))) unauthenticated.handOff(tcp);
      else unauthenticated.upgrade(request, tcp, head);
    });
  }

  open(): Promise<Listening> {
    const { signal, refused } = this.#options;
    const { host, port } = this.#at;
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const abort = (): void => void this.#close().then(() => reject(signal?.reason));
      onAbort(signal, abort);
      this.#server.once('error', (error: NodeJS.ErrnoException) => {
        offAbort(signal, abort);
        reject(cannotListen(error, host, port));
      });
      this.#server.listen(port, host, () => {
        offAbort(signal, abort);
        // After listening, an error means that one accept failed. Its dialer sees the failure.
        this.#server.on('error', () => refused('too-many-handshakes'));
        const { port: bound } = this.#server.address() as AddressInfo;
        resolve({ port: bound, server: this.#server, close: () => this.#close() });
      });
    });
  }

  #close(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
      this.#unauthenticated.close();
      for (const tcp of this.#claimed) tcp.destroy();
    });
  }
}

/**
 * Creates an HTTPS server that calls `tls` per connection, keeping the last certificate if it
 * throws.
 */
function tlsServer(
  tls: () => ServerTls,
  { handshakeTimeoutMs, onHandlerError: onError = reject }: ListenOptions,
  answer: RequestListener,
): Server {
  let current = tls();
  const limits = { ...LIMITS, handshakeTimeout: handshakeTimeoutMs };
  const server = createTlsServer({ ...limits, ...pemOf(current) }, answer);
  // Must run before the server's own listener, which starts the TLS handshake.
  server.prependListener('connection', () => {
    try {
      const next = tls();
      if (next.cert === current.cert && next.key === current.key) return;
      server.setSecureContext(pemOf(next));
      current = next;
    } catch (error) {
      onError(error);
    }
  });
  return server;
}

function reject(error: unknown): void {
  void Promise.reject(error);
}

/** Maps each 'upgrade' listener of this package on a shared server to its path. */
const sharedListeners = new WeakMap<object, string | undefined>();

function isSharedPath(server: UpgradingServer, path: string): boolean {
  return server.listeners('upgrade').some((one) => sharedListeners.get(one as object) === path);
}

function hasOnlyOurListeners(server: UpgradingServer): boolean {
  return server.listeners('upgrade').every((one) => sharedListeners.has(one as object));
}

function pathOf({ url = '/' }: IncomingMessage): string {
  return url.split('?', 1)[0]!;
}

/** Handles the upgrade requests of a server that the caller owns. */
class SharedServerListener implements Listening {
  readonly #at: SharedServer;
  readonly #unauthenticated: UnauthenticatedSockets;
  readonly #upgrade = (...args: unknown[]): void => {
    const [request, tcp, head] = args as [IncomingMessage, Duplex, Buffer];
    const path = pathOf(request);
    if (this.#at.path === undefined || this.#at.path === path) {
      if (this.#unauthenticated.arrived(tcp)) this.#unauthenticated.upgrade(request, tcp, head);
    } else if (this.#mustSendNotFound(path) && this.#unauthenticated.arrived(tcp)) {
      // Destroy after responding, or a client that never closes its side would leak the socket.
      tcp.end('HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\n', () => tcp.destroy());
    }
  };

  constructor(options: ListenOptions, at: SharedServer) {
    this.#at = at;
    this.#unauthenticated = new UnauthenticatedSockets(options);
    sharedListeners.set(this.#upgrade, at.path);
    at.server.on('upgrade', this.#upgrade);
    declineOtherUpgrades(at.server, hasOnlyOurListeners);
  }

  get server(): UpgradingServer {
    return this.#at.server;
  }

  get port(): number {
    const address = this.#at.server.address() as AddressInfo | string | null;
    return typeof address === 'object' ? (address?.port ?? 0) : 0;
  }

  async close(): Promise<void> {
    this.#at.server.off('upgrade', this.#upgrade);
    this.#unauthenticated.close();
  }

  /**
   * Whether this listener must send the 404: every 'upgrade' listener belongs to this package, none
   * serves `path`, and this one is the first.
   */
  #mustSendNotFound(path: string): boolean {
    const listeners = this.#at.server.listeners('upgrade') as object[];
    const none = listeners.every((one) => {
      const theirs = sharedListeners.get(one);
      return theirs !== undefined && theirs !== path;
    });
    return none && listeners[0] === this.#upgrade;
  }
}

function cannotListen(
  cause: NodeJS.ErrnoException,
  host: string,
  port: number,
): WebSocketTransportError {
  return cause.code === 'EADDRINUSE'
    ? new WebSocketTransportError(
        'WS_TRANSPORT_PORT_IN_USE',
        `port ${port} of ${host} is in use: stop the process that listens there, or choose another port`,
        { cause },
      )
    : new WebSocketTransportError(
        'WS_TRANSPORT_CANNOT_LISTEN',
        `cannot listen on port ${port} of ${host}: ${cause.message}`,
        { cause },
      );
}
