/**
 * Sends single HTTP requests over keep-alive connections; the layer below retries.ts.
 *
 * Errors distinguish requests that certainly never reached the server from all others, which
 * decides whether a retry is safe. Cost: one node:http request.
 */
import {
  Agent as HttpAgent,
  request as httpRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type OutgoingHttpHeaders,
} from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';

export interface ClientRequest {
  readonly method: string;
  readonly path: string;
  readonly headers?: OutgoingHttpHeaders | undefined;
  readonly body?: Uint8Array | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Overrides the idle timeout for this request. */
  readonly idleTimeoutMs?: number | undefined;
}

export interface ClientResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** The server was unreachable, or its response was incomplete. */
export class ConnectionError extends Error {
  override readonly name = 'ConnectionError';
  /** Whether the request certainly had no effect. */
  readonly notSent: boolean;

  constructor(message: string, { notSent, cause }: { notSent: boolean; cause: unknown }) {
    super(message, { cause });
    this.notSent = notSent;
  }
}

export interface ConnectionsOptions {
  /** Idle timeout of a request. */
  readonly timeoutMs: number;
  /** Maximum connections per server. */
  readonly maxSockets: number;
  /** Maximum response size, in bytes. */
  readonly maxResponseBytes: number;
  /** Bearer token, sent with every request. */
  readonly token: string | undefined;
  /** CA certificates in PEM; Node's trust store if undefined. */
  readonly ca: string | undefined;
  /** Whether the process may exit while it waits for a response. @default false */
  readonly isBackground?: boolean;
  /** Called when a connection closes. */
  readonly onDisconnect?: () => void;
}

/** A connection pool for any number of servers, each given by its origin. */
export class Connections {
  readonly #options: ConnectionsOptions;
  readonly #plain: HttpAgent;
  readonly #secure: HttpsAgent;
  #latest: URL | undefined;

  constructor(options: ConnectionsOptions) {
    this.#options = options;
    // LIFO reuse keeps few connections busy under light load, so that the rest time out.
    const common = {
      keepAlive: true,
      maxSockets: options.maxSockets,
      scheduling: 'lifo',
      timeout: 30_000,
      noDelay: true,
    } as const;
    this.#plain = new HttpAgent(common);
    this.#secure = new HttpsAgent({ ...common, ca: options.ca });
  }

  /**
   * Resolves with the response, whatever its status.
   * @throws {ConnectionError}, or the signal's reason.
   */
  async send(server: string, asked: ClientRequest): Promise<ClientResponse> {
    const response = await this.open(server, asked);
    return this.collect(server, response, asked.signal);
  }

  /** Like `send`, but resolves when the headers arrive and leaves the body unread. */
  open(server: string, asked: ClientRequest): Promise<IncomingMessage> {
    const { protocol, hostname, port } = this.#parse(server);
    const { method, path, headers, body, signal } = asked;
    const { timeoutMs, token, onDisconnect } = this.#options;
    const idleTimeoutMs = asked.idleTimeoutMs ?? timeoutMs;
    const isSecure = protocol === 'https:';
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const outgoing = (isSecure ? httpsRequest : httpRequest)(
        {
          agent: isSecure ? this.#secure : this.#plain,
          hostname: hostname.replace(/^\[|\]$/g, ''),
          port,
          method,
          path,
          headers: token === undefined ? headers : { ...headers, Authorization: `Bearer ${token}` },
          signal,
        },
        resolve,
      );
      outgoing.setTimeout(idleTimeoutMs, () => {
        outgoing.destroy(new Error(`timed out after ${idleTimeoutMs} ms`));
      });
      if (this.#options.isBackground) outgoing.once('socket', (socket) => socket.unref());
      if (onDisconnect !== undefined) {
        outgoing.once('socket', (socket) => {
          socket.off('close', onDisconnect).on('close', onDisconnect);
        });
      }
      // An error before the TLS handshake completes means that the request was not sent.
      let isTrusted = !isSecure;
      if (isSecure) {
        outgoing.once('socket', (socket) => {
          if (outgoing.reusedSocket) isTrusted = true;
          else socket.once('secureConnect', () => void (isTrusted = true));
        });
      }
      outgoing.on('error', (cause) => {
        reject(failed(server, cause, signal, isTrusted ? undefined : withoutTls(cause)));
      });
      outgoing.end(body);
    });
  }

  /** Reads the rest of a response. */
  collect(
    server: string,
    response: IncomingMessage,
    signal: AbortSignal | undefined,
  ): Promise<ClientResponse> {
    return new Promise((resolve, reject) => {
      const chunks: Buffer[] = [];
      let bytes = 0;
      response.on('data', (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes > this.#options.maxResponseBytes) {
          response.destroy(new Error('the response exceeds the size limit'));
        } else chunks.push(chunk);
      });
      response.on('error', (cause) => reject(failed(server, cause, signal)));
      response.on('end', () => {
        const { statusCode = 0, headers } = response;
        const whole = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks, bytes);
        resolve({ status: statusCode, headers, body: whole });
      });
    });
  }

  close(): void {
    this.#plain.destroy();
    this.#secure.destroy();
  }

  /** Consecutive requests mostly go to one server. */
  #parse(origin: string): URL {
    if (this.#latest?.origin !== origin) this.#latest = new URL(origin);
    return this.#latest;
  }
}

/** The error for a missing or incomplete response. */
function failed(
  server: string,
  cause: Error,
  signal: AbortSignal | undefined,
  whyNotSent?: string,
): unknown {
  if (signal?.aborted) return signal.reason;
  const notSent = whyNotSent !== undefined || NOT_SENT.has((cause as { code?: string }).code ?? '');
  const text = `no response from ${new URL(server).host}: ${whyNotSent ?? cause.message}`;
  return new ConnectionError(text, { notSent, cause });
}

/** Translates OpenSSL's error for a plaintext server. */
function withoutTls({ message }: Error): string {
  return message.includes('wrong version number')
    ? 'the server does not use TLS: connect with http://'
    : message;
}

const NOT_SENT: ReadonlySet<string> = new Set([
  'ECONNREFUSED',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'ENETUNREACH',
]);
