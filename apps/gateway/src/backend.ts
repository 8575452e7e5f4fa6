/** Sends one request to one backend process, over a keep-alive connection. */
import {
  Agent,
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type RequestOptions,
  request,
} from 'node:http';
import { Agent as TlsAgent, request as tlsRequest } from 'node:https';
import { isEventStream } from './http-cache.ts';

export interface BackendRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** Errors that occurred before a connection was established. */
const NOT_SENT = new WeakSet<object>();

export class BackendClient {
  readonly #agent = new Agent({ keepAlive: true });
  readonly #tlsAgent: TlsAgent;

  /** @param ca PEM certificates to trust for HTTPS backends, instead of Node's defaults */
  constructor(ca?: string) {
    this.#tlsAgent = new TlsAgent({ keepAlive: true, ...(ca !== undefined && { ca }) });
  }

  /**
   * Resolves when the response headers arrive, and rejects on a connection error.
   * @param idleMs how long the body may stall, unless it is an event stream
   */
  ask(
    backend: string,
    { method, path, headers, body }: BackendRequest,
    signal: AbortSignal,
    idleMs: number,
  ): Promise<IncomingMessage> {
    // Without a length, the backend would parse a GET's body as the next request (request smuggling).
    const length = body.length > 0 ? { 'content-length': String(body.length) } : {};
    // The path is an option, because a URL would re-encode it.
    const options = { method, path, headers: { ...headers, ...length }, signal };
    return new Promise((resolve, reject) => {
      const asked = this.#request(backend, options);
      let isConnected = false;
      asked.once('socket', (socket) => {
        isConnected = !socket.connecting;
        if (isConnected) return;
        socket.once(isTls(backend) ? 'secureConnect' : 'connect', () => {
          isConnected = true;
        });
      });
      // Stay subscribed after the response starts. A later error truncates the body, which its
      // reader detects.
      asked.on('error', (error) => {
        if (!isConnected && !asked.reusedSocket) NOT_SENT.add(error);
        reject(error);
      });
      asked.once('response', (answer) => {
        const stall = (): unknown =>
          asked.destroy(new Error(`${backend} exceeded the idle timeout`));
        asked.setTimeout(isEventStream(answer.headers) ? 0 : idleMs, stall);
        resolve(answer);
      });
      asked.end(body);
    });
  }

  #request(backend: string, options: RequestOptions): ClientRequest {
    if (isTls(backend)) return tlsRequest(backend, { ...options, agent: this.#tlsAgent });
    return request(backend, { ...options, agent: this.#agent });
  }
}

function isTls(backend: string): boolean {
  return backend.startsWith('https:');
}

/** Whether the request was never sent, which makes a retry safe. */
export function wasNotSent(error: unknown): boolean {
  return NOT_SENT.has(error as object);
}

const HOP_BY_HOP = [
  ...['connection', 'expect', 'keep-alive', 'proxy-authenticate', 'proxy-authorization'],
  ...['proxy-connection', 'te', 'trailer', 'transfer-encoding', 'upgrade'],
];

/** Removes hop-by-hop headers (RFC 9110, 7.6.1). */
export function endToEnd(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  const named = (headers.connection ?? '').toLowerCase().split(/[\s,]+/);
  const left = new Set([...HOP_BY_HOP, ...named]);
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !left.has(name)));
}
