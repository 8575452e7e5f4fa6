/** Sends one request to one backend process, over a keep-alive connection. */
import { Agent, type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';

export interface BackendRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** Statuses that mean this backend cannot serve now, although another one may. */
const UNHEALTHY = new Set([502, 503, 504]);
/** Idle timeout for a response that has started. */
const IDLE_MS = 30_000;

const agent = new Agent({ keepAlive: true });

/**
 * Resolves when the response headers arrive. Rejects on a connection error or an unhealthy status.
 */
export function ask(
  backend: string,
  { method, path, headers, body }: BackendRequest,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  // Without a length, the backend would parse a GET's body as the next request (request smuggling).
  const length = body.length > 0 ? { 'content-length': String(body.length) } : {};
  const options = { agent, method, headers: { ...headers, ...length }, signal, timeout: IDLE_MS };
  return new Promise((resolve, reject) => {
    const asked = request(backend + path, options);
    asked.once('timeout', () => asked.destroy(new Error(`${backend} exceeded the idle timeout`)));
    // Stay subscribed after the response starts. A later error truncates the body, which its reader
    // detects.
    asked.on('error', reject);
    asked.once('response', (answer) => {
      if (!UNHEALTHY.has(answer.statusCode!)) return resolve(answer);
      answer.resume();
      reject(new Error(`${backend} answered ${answer.statusCode}`));
    });
    asked.end(body);
  });
}

/** Whether the request was never sent, which makes a retry safe. */
export function wasNotSent(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED';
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
