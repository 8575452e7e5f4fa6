/** The server for callers: TLS termination, limits on slow requests, and WebSocket upgrades. */
import { X509Certificate } from 'node:crypto';
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  ServerResponse,
} from 'node:http';
import {
  createServer as createTlsServer,
  type ServerOptions,
  Server as TlsServer,
} from 'node:https';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { declaresBody } from '../http/framing.ts';
import type { AccessLog } from '../monitoring/access-log.ts';
import type { ConnectionSettings } from '../settings/settings.ts';
import type { HostCertificates } from '../tls/host-certificates.ts';
import { isMisdirected, type ServedCertificates } from '../tls/misdirection.ts';
import type { TlsMaterial } from '../tls/tls-files.ts';
import { Http1Connections } from './http1-connections.ts';
import type { Http2Timeouts } from './http2-connection.ts';
import { Http2Connections } from './http2-connections.ts';
import { Listening } from './listening.ts';
import { type OnRefusal, REFUSALS } from './refusals.ts';

export const MAX_CONNECTIONS = 100_000;
const HEADERS_TIMEOUT_MS = 60_000;
const TLS_HANDSHAKE_TIMEOUT_MS = 10_000;
const REQUEST_TIMEOUT_MS = 300_000;
/** Longer than the 60 s of common load balancers, so that they close an idle connection first. */
const KEEP_ALIVE_MS = 75_000;
const DRAIN_TIMEOUT_MS = 300_000;

/**
 * Clients offer `h2c` on ordinary requests, so only a WebSocket handshake is upgraded. Any other
 * offer is ignored (RFC 9110, 7.8), and its request keeps its body and its connection.
 */
function isHandshake(request: IncomingMessage): boolean {
  const { method, httpVersion, headers } = request;
  if (method !== 'GET' || httpVersion !== '1.1' || declaresBody(request)) return false;
  return headers.upgrade?.toLowerCase() === 'websocket';
}

/** The server sets `upgrade` on the requests that it gives to the `upgrade` listener. */
export function isWebSocket(request: IncomingMessage & { readonly upgrade?: boolean }): boolean {
  return request.upgrade === true;
}

/** Requests that must get 421, unless a trusted proxy has sent them (misdirection.ts). */
export const misdirectedRequests: WeakSet<IncomingMessage> = new WeakSet();

export class HttpListener extends Listening {
  readonly #server: Server;
  readonly #http1: Http1Connections;
  readonly #http2: Http2Connections | undefined;
  #timeouts = timeoutsOf({});
  #certificates: ServedCertificates = { byDefault: undefined, further: undefined, isStrict: false };

  /** @param tls with `ca`, callers must present a certificate that it issued */
  constructor(
    pipeline: RequestListener,
    log: AccessLog,
    tls: TlsMaterial | undefined,
    offersHttp2 = false,
  ) {
    const options = {
      shouldUpgradeCallback: isHandshake,
      insecureHTTPParser: false,
      connectionsCheckingInterval: 500,
      keepAliveTimeout: KEEP_ALIVE_MS,
      // TCP keep-alive ends tunnels and event streams whose caller has vanished.
      keepAlive: true,
      keepAliveInitialDelay: 60_000,
    };
    const secure: ServerOptions = {
      ...tls,
      requestCert: !!tls?.ca,
      handshakeTimeout: TLS_HANDSHAKE_TIMEOUT_MS,
      ALPNProtocols: offersHttp2 ? ['h2', 'http/1.1'] : ['http/1.1'],
      SNICallback: (name, done) => done(null, this.#certificates.further?.contextFor(name)),
    };
    const server = tls ? createTlsServer({ ...options, ...secure }) : createServer(options);
    super(server);
    this.#server = server as Server;
    // Node would silently ignore further headers. Their total size is limited anyway.
    this.#server.maxHeadersCount = 0;
    const serve: RequestListener = (request, response) => {
      if (isMisdirected(request, this.#certificates)) misdirectedRequests.add(request);
      pipeline(request, response);
    };
    const onRefusal: OnRefusal = (refusal, address) =>
      log.reportRefusal(refusal, address, REFUSALS[refusal]);
    server.on('drop', (peer) => onRefusal('connections', peer?.remoteAddress));
    this.#http1 = new Http1Connections(onRefusal);
    this.#http2 =
      tls && offersHttp2 ? new Http2Connections(serve, () => this.#timeouts, onRefusal) : undefined;
    this.#dispatchConnections(tls ? 'secureConnection' : 'connection');
    this.#finishResponses();
    const onRequest: RequestListener = (request, response) => {
      this.#http1.setResponse(request.socket, response);
      serve(request, response);
    };
    this.#server.on('request', onRequest).on('checkContinue', onRequest);
    this.#server.on('upgrade', (request, socket, head) => {
      this.#http1.setResponse(request.socket, undefined);
      const response = responseToUpgrade(request, socket as Socket, head);
      if (response) serve(request, response);
    });
  }

  get url(): string {
    return `${this.#server instanceof TlsServer ? 'https' : 'http'}://${this.address}`;
  }

  configure(settings: ConnectionSettings): void {
    this.#timeouts = timeoutsOf(settings);
    this.#server.headersTimeout = this.#timeouts.headersTimeoutMs;
    this.#server.requestTimeout = this.#timeouts.requestTimeoutMs;
    this.#server.keepAliveTimeout = this.#timeouts.keepAliveTimeoutMs;
    this.#server.maxConnections = settings.maxConnections ?? MAX_CONNECTIONS;
  }

  /** After `graceMs`, only responses that have an end are waited for, up to `drainTimeoutMs`. */
  override async close(graceMs: number): Promise<void> {
    const graceTimer = setTimeout(() => {
      this.#http1.closeUnlessAnswering();
      this.#http2?.closeEndlessStreams();
    }, graceMs);
    await super.close(this.#timeouts.drainTimeoutMs);
    clearTimeout(graceTimer);
  }

  /** Sets the certificate for new connections. */
  readonly useTls = (tls: TlsMaterial): void => {
    (this.#server as TlsServer).setSecureContext(tls);
    this.#certificates = { ...this.#certificates, byDefault: new X509Certificate(tls.cert!) };
  };

  /** Sets the certificates of further hosts, and whether a misdirected request is refused. */
  useHosts(further: HostCertificates, isStrict: boolean): void {
    this.#certificates = { ...this.#certificates, further, isStrict };
  }

  /** Gives each connection to the protocol that it has chosen. */
  #dispatchConnections(event: string): void {
    const server = this.#server;
    const [serveHttp1] = server.listeners(event) as [(socket: Socket) => void];
    server.off(event, serveHttp1).on(event, (socket: TLSSocket) => {
      if (socket.alpnProtocol === 'h2') {
        if (process.versions.bun) detachBunParser(socket);
        this.#http2!.add(socket);
      } else {
        this.#http1.add(socket);
        serveHttp1.call(server, socket);
      }
    });
    if (!process.versions.bun) return;
    // Bun's own HTTP/1 parser watches an HTTP/2 connection too, and would close it with an error.
    // A listener for that event would also switch off the responses to malformed HTTP/1 requests.
    const emit = server.emit.bind(server) as (event: string, ...given: unknown[]) => boolean;
    server.emit = (event: string, ...given: unknown[]) => {
      const isSpurious = event === 'clientError' && (given[1] as TLSSocket).alpnProtocol === 'h2';
      return isSpurious || emit(event, ...given);
    };
  }

  /** Changes the two cases in which Node closes a connection before its response has arrived. */
  #finishResponses(): void {
    const server = this.#server;
    // A client that half-closes after its request still gets the response.
    Object.assign(server, { httpAllowHalfOpen: true });
    // For Node, a connection is idle once its response has ended, even if little of it was sent.
    const closeIdle = server.closeIdleConnections.bind(server);
    server.closeIdleConnections = () => {
      this.#http2?.retire();
      if (!this.#http1.isFlushing) closeIdle();
    };
  }
}

/**
 * Bun's native server closes a connection that has sent no HTTP/1 request after ten seconds. No
 * public call stops that timer, so this makes the call with which Bun 1.5 itself hands a socket over.
 */
function detachBunParser(socket: TLSSocket): void {
  const key = Object.getOwnPropertySymbols(socket).find((each) => each.description === 'handle');
  if (key) Reflect.get(socket, key)?.detachParser?.(false);
}

function timeoutsOf(settings: ConnectionSettings): Http2Timeouts {
  const { headersTimeoutMs = HEADERS_TIMEOUT_MS, requestTimeoutMs = REQUEST_TIMEOUT_MS } = settings;
  return {
    headersTimeoutMs: Math.min(headersTimeoutMs, requestTimeoutMs),
    requestTimeoutMs,
    keepAliveTimeoutMs: settings.keepAliveTimeoutMs ?? KEEP_ALIVE_MS,
    drainTimeoutMs: settings.drainTimeoutMs ?? DRAIN_TIMEOUT_MS,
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
