/**
 * Sends one request to one backend, over the keep-alive connections of undici.
 *
 * A response whose body is at hand is returned as a `Buffer`, which saves a stream per request. A
 * short body gets a moment to arrive, so that a backend that dies between its headers and its body
 * causes a retry rather than a truncated response.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';
import { type Duplex, Readable } from 'node:stream';
import { offCancel, onCancel } from '../http/disconnect.ts';
import {
  type CallerConnection,
  type ForwardOptions,
  isEventStream,
  NO_BODY,
  type ProxyRequest,
  type ProxyResponse,
} from '../http/exchange.ts';
import { withSplitLines } from '../http/field-lines.ts';
import { endToEnd } from '../http/forwarding.ts';
import type { TlsMaterial } from '../tls/tls-files.ts';
import { BackendConnection, type ResponseReader } from './backend-connection.ts';
import { MASKED_CONTINUE } from './interim-responses.ts';
import { buildConnector, type Dispatcher, Pool } from './undici.ts';

/** One process of a service. */
export interface Backend {
  /** Such as `http://10.0.0.1:7001`. */
  readonly address: string;
  /**
   * The backend's DNS name and port, if it was found through DNS. Used for the `Host` header, and
   * to verify the backend's certificate.
   */
  readonly host?: string;
  /** The `Authorization` of requests that have none, from the credentials in its URL. */
  readonly authorization?: string;
  /** Its relative share of the requests. @default 1 */
  readonly weight?: number;
}

/** Lets one attempt be cancelled while its caller still waits for another. */
export interface Cancellable {
  /** Set by the client once the attempt has begun. */
  abort: (() => void) | undefined;
}

/** Minimum time for which a body may stall. */
const IDLE_MS = 30_000;
/**
 * A caller that seems to read nothing for this long is disconnected. The limit is long because the
 * kernel buffers megabytes, and asks for more only when a third of them are gone. A slow but steady
 * reader therefore shows progress only every few minutes.
 */
const STALLED_READER_MS = 1_800_000;
const SHORT_BODY_BYTES = 65_536;
const SHORT_BODY_WAIT_MS = 200;

/**
 * undici offers HTTP/2 over TLS by default, but {@link BackendConnection}, upgrades and private
 * connections need HTTP/1.1. A pool must know too, or its requests would wait for its first
 * handshake to show the protocol.
 */
const HTTP1_ONLY = { allowH2: false } as const;

/** Errors that occurred before any byte of the request was written. */
const NOT_SENT = new WeakSet<object>();

/** Whether the request was never sent, which makes a retry safe. */
export function wasNotSent(error: unknown): boolean {
  return NOT_SENT.has(error as object);
}

export class BackendClient {
  #keepAliveMs: number | undefined;
  readonly #pools = new Map<string, Pool>();
  /** For each caller's private connection, a pool of one connection per address. */
  readonly #privatePools = new Map<CallerConnection, Map<string, Pool>>();
  #connect: buildConnector.connector = buildConnector(HTTP1_ONLY);

  /** Sets the trusted CAs and the client certificate for new connections. */
  useTls(material: TlsMaterial): void {
    this.#connect = buildConnector({ ...material, ...HTTP1_ONLY });
  }

  /** Sets how long idle connections are kept. A change replaces them, after their requests. */
  useKeepAlive(keepAliveMs: number | undefined): void {
    if (keepAliveMs !== this.#keepAliveMs) this.retain(new Set());
    this.#keepAliveMs = keepAliveMs;
  }

  /**
   * Resolves when the response starts, and rejects on a connection error.
   * @param timeoutMs the time for the response headers, from the end of the request
   */
  ask(
    { address, host, authorization }: Backend,
    request: ProxyRequest,
    options: ForwardOptions,
    timeoutMs: number,
    attempt?: Cancellable,
  ): Promise<ProxyResponse> {
    return new Promise((resolve, reject) => {
      const { method, path, body, upgrade = null, connection } = request;
      const given = withSplitLines(request.headers);
      const headers = authorization ? { authorization, ...given } : given;
      const handler = new ResponseHandler(request, options, timeoutMs, resolve, reject);
      if (attempt) attempt.abort = handler.cancel;
      const dispatched: Dispatcher.DispatchOptions = {
        method,
        path,
        headers: host === undefined ? headers : { host, ...headers },
        // undici takes any async iterable, although its types omit them.
        body: Buffer.isBuffer(body) ? body : (handler.upload(body) as unknown as Readable),
        upgrade,
      };
      // undici would verify the certificate against a preserved `Host`, which the caller chooses.
      if (headers.host)
        dispatched.servername = hostnameOf(host === undefined ? address : `http://${host}`);
      const pools = connection ? this.#privatePoolsOf(connection) : this.#pools;
      this.#poolOf(address, pools).dispatch(dispatched, handler);
    });
  }

  /** Closes the connections to all other backends, once their requests have ended. */
  retain(addresses: ReadonlySet<string>): void {
    for (const [address, pool] of this.#pools) {
      if (addresses.has(address)) continue;
      this.#pools.delete(address);
      void pool.close();
    }
  }

  async close(): Promise<void> {
    const pools = [this.#pools, ...this.#privatePools.values()].flatMap((it) => [...it.values()]);
    this.#privatePools.clear();
    this.#pools.clear();
    await Promise.all(pools.map((pool) => pool.destroy()));
  }

  #privatePoolsOf(connection: CallerConnection): Map<string, Pool> {
    const known = this.#privatePools.get(connection);
    if (known) return known;
    const pools = new Map<string, Pool>();
    this.#privatePools.set(connection, pools);
    connection.onEnd(() => {
      if (this.#privatePools.delete(connection))
        for (const pool of pools.values()) void pool.close();
    });
    return pools;
  }

  #poolOf(address: string, pools: Map<string, Pool>): Pool {
    let pool = pools.get(address);
    if (!pool) {
      const connect: buildConnector.connector = (target, done) => {
        // TLS forbids an IP address as the server name (SNI), so send no name in that case. The
        // certificate is then checked against the address that the pool connects to.
        this.#connect(isIP(target.servername ?? '') ? { ...target, servername: '' } : target, done);
      };
      pool = new Pool(address, {
        ...HTTP1_ONLY,
        // The steps of a handshake must share one connection.
        connections: pools === this.#pools ? null : 1,
        factory: (origin) => new BackendConnection(origin, connect, this.#keepAliveMs),
      });
      pools.set(address, pool);
    }
    return pool;
  }
}

function hostnameOf(url: string): string {
  return new URL(url).hostname.replace(/^\[|\]$/g, '');
}

/** Turns the callbacks of one request into a {@link ProxyResponse}. One timer runs at a time. */
class ResponseHandler implements ResponseReader {
  readonly #request: ProxyRequest;
  readonly #options: ForwardOptions;
  readonly #timeoutMs: number;
  readonly #resolve: (response: ProxyResponse) => void;
  readonly #reject: (error: unknown) => void;
  /** Set when the request is about to be written. */
  #controller: Dispatcher.DispatchController | undefined;
  #timer: NodeJS.Timeout | undefined;
  #status = 0;
  #headers: IncomingHttpHeaders = {};
  /** The body so far, until it becomes a stream. */
  readonly #chunks: Buffer[] = [];
  #stream: Readable | undefined;
  #isDone = false;
  #isDraining = false;

  constructor(
    request: ProxyRequest,
    options: ForwardOptions,
    timeoutMs: number,
    resolve: (response: ProxyResponse) => void,
    reject: (error: unknown) => void,
  ) {
    this.#request = request;
    this.#options = options;
    this.#timeoutMs = timeoutMs;
    this.#resolve = resolve;
    this.#reject = reject;
    this.#timer = setTimeout(this.#timeOut, timeoutMs);
    onCancel(options, this.cancel);
  }

  /** Streams a body. Time spent waiting for the caller does not count against the backend. */
  async *upload(body: Readable): AsyncGenerator<Buffer> {
    this.#awaitHeaders(undefined);
    for await (const chunk of body) {
      this.#awaitHeaders(this.#idleMs);
      yield chunk;
      this.#awaitHeaders(undefined);
    }
    this.#awaitHeaders(this.#timeoutMs);
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    if (this.#isDone) {
      controller.abort(new Error('the request ended before it had a connection'));
      return;
    }
    this.#controller = controller;
    this.#request.onSent?.();
  }

  onRequestUpgrade(_: unknown, status: number, headers: IncomingHttpHeaders, socket: Duplex): void {
    this.#finish();
    socket.on('error', () => socket.destroy());
    const upgraded = { ...endToEnd(headers), connection: 'upgrade', upgrade: headers.upgrade };
    this.#resolve({ status, headers: upgraded, body: socket });
  }

  onResponseStart(_: unknown, status: number, headers: IncomingHttpHeaders): void {
    if (status < 200) {
      // The gateway has answered the caller's expectation itself.
      if (status !== MASKED_CONTINUE) this.#request.observer?.interim(status, endToEnd(headers));
      return;
    }
    this.#status = status;
    this.#headers = endToEnd(headers);
    queueMicrotask(this.#awaitBody);
  }

  onResponseData(controller: Dispatcher.DispatchController, chunk: Buffer): void {
    if (!this.#stream) this.#chunks.push(chunk);
    else {
      this.#timer?.refresh();
      if (!this.#stream.push(chunk)) this.#awaitReader(controller);
    }
  }

  onResponseEnd(): void {
    if (this.#isDone) return;
    this.#finish();
    if (this.#stream) this.#stream.push(null);
    else {
      const chunks = this.#chunks;
      const body = chunks.length > 1 ? Buffer.concat(chunks) : (chunks[0] ?? NO_BODY);
      this.#resolve({ status: this.#status, headers: this.#headers, body });
    }
  }

  onResponseError(_: unknown, error: Error): void {
    this.#fail(error);
  }

  drain(): void {
    // A request that is not written yet moves to a new connection, and needs backpressure there.
    if (this.#isDone || !this.#controller) return;
    this.#isDraining = true;
    this.#controller.resume();
  }

  get #idleMs(): number {
    return Math.max(IDLE_MS, this.#timeoutMs);
  }

  #awaitHeaders(timeoutMs: number | undefined): void {
    if (this.#status === 0 && !this.#isDone) this.#setTimer(this.#timeOut, timeoutMs);
  }

  /** Time spent waiting for the caller does not count against the backend. */
  #awaitReader(controller: Dispatcher.DispatchController): void {
    if (this.#isDone || this.#isDraining) return;
    controller.pause();
    this.#setTimer(this.#abandon, STALLED_READER_MS);
  }

  #awaitData(): void {
    this.#setTimer(this.#timeOut, isEventStream(this.#headers) ? undefined : this.#idleMs);
  }

  /** Runs after undici has parsed all bytes that arrived with the headers. */
  readonly #awaitBody = (): void => {
    if (this.#isDone) return;
    const isShort = Number(this.#headers['content-length']) <= SHORT_BODY_BYTES;
    // After a stall of this process, timers run before the input that has arrived meanwhile.
    if (isShort) this.#setTimer(() => setImmediate(this.#startStream), SHORT_BODY_WAIT_MS);
    else this.#startStream();
  };

  readonly #startStream = (): void => {
    if (this.#isDone) return;
    const stream = new Readable({
      highWaterMark: 65_536,
      read: () => {
        if (this.#isDone) return;
        if (this.#controller!.paused) this.#awaitData();
        this.#controller!.resume();
      },
      destroy: (error, done) => {
        if (!this.#isDone) this.#fail(error ?? new Error('the response was discarded'));
        done(error);
      },
    });
    // An error may precede the reader, which then finds it in the stream's state.
    stream.on('error', () => {});
    this.#stream = stream;
    for (const chunk of this.#chunks.splice(0)) stream.push(chunk);
    this.#awaitData();
    this.#resolve({ status: this.#status, headers: this.#headers, body: stream });
  };

  readonly #timeOut = (): void =>
    this.#fail(new DOMException('the backend did not answer in time', 'TimeoutError'));

  readonly #abandon = (): void => this.#fail(new Error('the caller has stopped reading'));

  readonly cancel = (): void => this.#fail(new DOMException('cancelled', 'AbortError'));

  #fail(error: Error): void {
    if (this.#isDone) return;
    this.#finish();
    if (this.#controller) this.#controller.abort(error);
    else NOT_SENT.add(error);
    if (this.#stream) this.#stream.destroy(error);
    else this.#reject(error);
  }

  #finish(): void {
    this.#isDone = true;
    this.#setTimer(this.#timeOut, undefined);
    offCancel(this.#options, this.cancel);
  }

  #setTimer(callback: () => void, delayMs: number | undefined): void {
    clearTimeout(this.#timer);
    this.#timer = delayMs === undefined ? undefined : setTimeout(callback, delayMs);
  }
}
