/**
 * One request to one server, over connections that are kept: the client's part below retries.
 *
 * What an error says about the request matters more than its text, so there are two kinds: one that
 * certainly never reached the server, and all others. Cost: one node:http request.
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
  /** How long the server may stay silent, where that is not what it is for other requests. */
  readonly idleTimeoutMs?: number | undefined;
}

export interface ClientResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** The server was not reached, or not heard to the end. */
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
  /** How long a server may stay silent. */
  readonly timeoutMs: number;
  /** Connections to one server. */
  readonly maxSockets: number;
  /** The longest answer taken, in bytes. */
  readonly maxResponseBytes: number;
  /** Shown with every request. */
  readonly token: string | undefined;
  /** The certificates to trust, in PEM, where not those that Node trusts. */
  readonly ca: string | undefined;
}

/** Connections to any number of servers. */
export class Connections {
  readonly #options: ConnectionsOptions;
  readonly #plain: HttpAgent;
  readonly #secure: HttpsAgent;

  constructor(options: ConnectionsOptions) {
    this.#options = options;
    // Newest first: under little load few connections stay in use, and the others close.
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
   * Resolves with whatever the server answered, errors included.
   * @throws {ConnectionError}, or the signal's reason.
   */
  async send(server: URL, asked: ClientRequest): Promise<ClientResponse> {
    const response = await this.open(server, asked);
    return this.collect(server, response, asked.signal);
  }

  /** The same as soon as the answer begins; its body is still to be read. */
  open(server: URL, asked: ClientRequest): Promise<IncomingMessage> {
    const { protocol, hostname, port } = server;
    const { method, path, headers, body, signal } = asked;
    const { timeoutMs, token } = this.#options;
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
        outgoing.destroy(new Error(`silent for ${idleTimeoutMs} ms`));
      });
      // Nothing is sent before the server has shown a certificate that counts.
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

  /** What is left of an answer. */
  collect(
    server: URL,
    response: IncomingMessage,
    signal: AbortSignal | undefined,
  ): Promise<ClientResponse> {
    return new Promise((resolve, reject) => {
      const chunks: Buffer[] = [];
      let bytes = 0;
      response.on('data', (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes > this.#options.maxResponseBytes) {
          response.destroy(new Error('the answer is too long'));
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
}

/** Why there is no answer, or not all of it. */
function failed(
  server: URL,
  cause: Error,
  signal: AbortSignal | undefined,
  whyNotSent?: string,
): unknown {
  if (signal?.aborted) return signal.reason;
  const notSent = whyNotSent !== undefined || NOT_SENT.has((cause as { code?: string }).code ?? '');
  const text = `no answer from ${server.host}: ${whyNotSent ?? cause.message}`;
  return new ConnectionError(text, { notSent, cause });
}

/** Why there is no encrypted connection, in words for what TLS has only numbers for. */
function withoutTls({ message }: Error): string {
  return message.includes('wrong version number') ? 'it speaks no TLS: ask at http://' : message;
}

const NOT_SENT: ReadonlySet<string> = new Set([
  'ECONNREFUSED',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'ENETUNREACH',
]);
