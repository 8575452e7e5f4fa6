/**
 * Takes connections, on a port of its own or as a guest on an HTTP server that is there already.
 *
 * Limits on strangers are kept here, close to the socket: how many connections there are that have
 * not authenticated, and how long they may take to become WebSockets. On a port of its own they
 * hold from the first byte on, or with TLS from the end of its handshake on, which may take as
 * long; on somebody else's server, from the request for a WebSocket on.
 *
 * A server that has a listener for upgrades leaves every such request to its listeners. So a guest
 * must not answer what is not for it, unless there is nobody else who could.
 */
import { createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Clock, Timer } from '@ds/clock';
import { offAbort, onAbort } from '@ds/internal';
import type { HandlerErrorListener } from '@ds/transport';
import { type WebSocket, WebSocketServer } from 'ws';
import type { RefusalReason } from './close-reason.ts';
import { WebSocketTransportError } from './errors.ts';
import type { FrameSocket } from './frame-socket.ts';
import type {
  ResolvedListenOn,
  ResolvedPort,
  ServerTls,
  SharedServer,
  UpgradingServer,
} from './listen-options.ts';
import { NodeSocket, wsOptions } from './node-socket.ts';
import { pemOf } from './tls-options.ts';
import type { RawRequest } from './upgrade-request.ts';

const LIMITS = { maxHeaderSize: 8_192 };

export interface ListenOptions {
  readonly listen: ResolvedListenOn;
  readonly clock: Clock;
  readonly maxFrameBytes: number;
  /** All that a connection may send before it has authenticated. */
  readonly maxUnauthenticatedBytes: number;
  readonly maxHandshakes: number;
  readonly handshakeTimeoutMs: number;
  readonly connected: (socket: FrameSocket, request: RawRequest) => void;
  /** Somebody was turned away before it was a WebSocket. */
  readonly refused: (reason: RefusalReason) => void;
  readonly signal: AbortSignal | undefined;
  /** Called with what `listen.tls` throws. @default an unhandled rejection */
  readonly onHandlerError?: HandlerErrorListener | undefined;
}

export interface Listening {
  /** 0 as long as a server that is shared does not listen itself. */
  readonly port: number;
  readonly server?: UpgradingServer;
  close(): Promise<void>;
}

export async function listen(options: ListenOptions): Promise<Listening> {
  const { listen: at } = options;
  return 'server' in at ? new Guest(options, at) : new Owner(options, at).open();
}

/** Connections that have not authenticated, and what turns some of them into WebSockets. */
class Strangers {
  readonly #options: ListenOptions;
  readonly #wss: WebSocketServer;
  /** The connections that are not WebSockets yet, each with the timer that ends it. */
  readonly #waiting = new Map<Duplex, Timer>();

  constructor(options: ListenOptions) {
    this.#options = options;
    const limits = wsOptions(options.maxFrameBytes);
    this.#wss = new WebSocketServer({ ...limits, noServer: true, clientTracking: false });
    this.#wss.on('wsClientError', (_error: Error, tcp: Duplex) => this.turnAway(tcp));
  }

  /** Counts a connection; false when there is no room for it. */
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
      connected(new NodeSocket(ws, tcp, maxUnauthenticatedBytes, authenticated), request);
    });
  }

  /** It is somebody else's, who counts it. */
  passOn(tcp: Duplex): void {
    this.#waiting.get(tcp)?.cancel();
    this.#waiting.delete(tcp);
  }

  turnAway(tcp: Duplex): void {
    // A connection that was reset reports an error too, but was not refused by us.
    if (!tcp.destroyed) this.#options.refused('not-a-websocket');
    tcp.destroy();
  }

  /** Connections that have authenticated are closed by their owners. */
  close(): void {
    for (const tcp of this.#waiting.keys()) tcp.destroy();
  }
}

/** An HTTP server that does nothing but turn into WebSockets. */
class Owner {
  readonly #options: ListenOptions;
  readonly #at: ResolvedPort;
  readonly #server: Server;
  readonly #strangers: Strangers;

  constructor(options: ListenOptions, at: ResolvedPort) {
    this.#options = options;
    this.#at = at;
    const strangers = new Strangers(options);
    this.#strangers = strangers;
    const answer: RequestListener = (request, response) => {
      options.refused('not-a-websocket');
      response.writeHead(426, { connection: 'close' }).end(() => request.socket.destroy());
    };
    this.#server = at.tls ? tlsServer(at.tls, options, answer) : createServer(LIMITS, answer);
    this.#server.on(at.tls ? 'secureConnection' : 'connection', (tcp) => strangers.arrived(tcp));
    this.#server.on('clientError', (_error, tcp) => strangers.turnAway(tcp));
    this.#server.on('upgrade', (request, tcp, head) => {
      if (isForGuest(this.#server, pathOf(request))) strangers.passOn(tcp);
      else strangers.upgrade(request, tcp, head);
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
        // From here on an error means that one connection could not be accepted. Its dialer notices
        // it.
        this.#server.on('error', () => refused('too-many-handshakes'));
        const { port: bound } = this.#server.address() as AddressInfo;
        resolve({ port: bound, server: this.#server, close: () => this.#close() });
      });
    });
  }

  #close(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
      this.#strangers.close();
    });
  }
}

/** A server that asks `tls` at every connection what to show; while that fails, what it has shown. */
function tlsServer(
  tls: () => ServerTls,
  { handshakeTimeoutMs, onHandlerError: tell = reject }: ListenOptions,
  answer: RequestListener,
): Server {
  let shown = tls();
  const limits = { ...LIMITS, handshakeTimeout: handshakeTimeoutMs };
  const server = createTlsServer({ ...limits, ...pemOf(shown) }, answer);
  // Before the server's own listener, which begins the handshake.
  server.prependListener('connection', () => {
    try {
      const next = tls();
      if (next.cert === shown.cert && next.key === shown.key) return;
      server.setSecureContext(pemOf(next));
      shown = next;
    } catch (error) {
      tell(error);
    }
  });
  return server;
}

function reject(error: unknown): void {
  void Promise.reject(error);
}

/** Every listener for upgrades of this package, with the path it answers. */
const guests = new WeakMap<object, string | undefined>();

function isForGuest(server: UpgradingServer, path: string): boolean {
  return server.listeners('upgrade').some((one) => guests.get(one as object) === path);
}

function pathOf({ url = '/' }: IncomingMessage): string {
  return url.split('?', 1)[0]!;
}

/** Takes the requests for WebSockets of a server that somebody else opened and will close. */
class Guest implements Listening {
  readonly #at: SharedServer;
  readonly #strangers: Strangers;
  readonly #upgrade = (...args: unknown[]): void => {
    const [request, tcp, head] = args as [IncomingMessage, Duplex, Buffer];
    const path = pathOf(request);
    if (this.#at.path === undefined || this.#at.path === path) {
      if (this.#strangers.arrived(tcp)) this.#strangers.upgrade(request, tcp, head);
    } else if (this.#isNobodys(path) && this.#strangers.arrived(tcp)) {
      // A client that never closes its end, or has vanished, would keep the connection open for
      // ever.
      tcp.end('HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\n', () => tcp.destroy());
    }
  };

  constructor(options: ListenOptions, at: SharedServer) {
    this.#at = at;
    this.#strangers = new Strangers(options);
    guests.set(this.#upgrade, at.path);
    at.server.on('upgrade', this.#upgrade);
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
    this.#strangers.close();
  }

  /**
   * Whether all listeners are of this package and none of them serves this path. The first of them
   * then answers the request.
   */
  #isNobodys(path: string): boolean {
    const listeners = this.#at.server.listeners('upgrade') as object[];
    const none = listeners.every((one) => {
      const theirs = guests.get(one);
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
        `port ${port} of ${host} is taken: stop what listens there, or choose another port`,
        { cause },
      )
    : new WebSocketTransportError(
        'WS_TRANSPORT_CANNOT_LISTEN',
        `cannot listen on port ${port} of ${host}: ${cause.message}`,
        { cause },
      );
}
