/** Serves a page on GET and its calls on POST, under whatever path it is mounted. */
import { type Caller, hasToken, isLocal, whyForeign } from './guard.ts';

export type Answer = readonly [status: number, body: unknown];

interface PageRequest extends Caller, AsyncIterable<Uint8Array> {
  readonly method?: string | undefined;
  /** Set if a body parser has already read the request. */
  readonly body?: unknown;
}

interface PageResponse {
  writeHead(status: number, headers: Record<string, string>): unknown;
  end(body: string): unknown;
}

interface Reply {
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly text: string;
}

export interface Site {
  readonly page: string;
  /** Required for calls. Without one, only direct connections from loopback are served. */
  readonly token: string | undefined;
  /**
   * The names of the site besides loopback. With them, `Host`, `Origin` and `Content-Type` are
   * checked, as a site that may run without a token requires.
   */
  readonly hosts?: readonly string[];
  /** Whether a request with neither the token nor an allowed method gets 401 instead of 405. */
  readonly authenticatesFirst?: boolean;
  /** The `Content-Type` of answers. */
  readonly answerType: string;
  /** Must not reject. */
  answer(text: string): Promise<Answer>;
}

const MAX_CALL_BYTES = 2 ** 20;

export const PAGE_HEADERS: Readonly<Record<string, string>> = {
  'Cache-Control': 'no-store',
  // Forbids external resources and framing.
  'Content-Security-Policy':
    "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; " +
    "connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; " +
    "frame-ancestors 'none'",
  'X-Content-Type-Options': 'nosniff',
};

/** Returns a request handler for `node:http` and Express. */
export function listenerOf(site: Site): (request: PageRequest, response: PageResponse) => void {
  return (request, response) => {
    void replyTo(site, request).then(({ status, headers, text }) => {
      response.writeHead(status, headers);
      response.end(text);
    });
  };
}

export async function replyTo(site: Site, request: PageRequest): Promise<Reply> {
  const refusal = refusalOf(site, request);
  if (refusal === undefined && isForPage(request)) {
    return replyOf(200, 'text/html; charset=utf-8', site.page);
  }
  const [status, body] = refusal ?? (await call(site, request));
  return replyOf(status, site.answerType, JSON.stringify(body));
}

function refusalOf(
  { hosts, token, authenticatesFirst }: Site,
  request: PageRequest,
): Answer | undefined {
  const foreign = hosts && whyForeign(request, hosts);
  if (foreign) return [403, { error: foreign }];
  if (token === undefined && !isLocal(request)) {
    return [403, { error: 'without a token, the page serves only loopback; set one' }];
  }
  // The page contains no data, and prompts for the token.
  if (isForPage(request)) return undefined;
  const isAuthenticated = token === undefined || hasToken(request, token);
  if (request.method !== 'POST' && (isAuthenticated || !authenticatesFirst)) {
    return [405, { error: 'method not allowed: GET the page, or POST a call' }];
  }
  if (!isAuthenticated) return [401, { error: 'authentication failed: wrong token' }];
  // A form of another site cannot send this type.
  const isJson = /^application\/json(;|$)/i.test(String(request.headers['content-type']));
  return hosts && !isJson ? [415, { error: 'Content-Type must be application/json' }] : undefined;
}

function isForPage({ method = 'GET' }: PageRequest): boolean {
  return method === 'GET';
}

async function call(site: Site, request: PageRequest): Promise<Answer> {
  let text: string;
  try {
    const body = await bodyOf(request, MAX_CALL_BYTES);
    text = textOf(body.length > 0 ? body : (request.body ?? ''));
  } catch (error) {
    if (error instanceof RangeError) return [413, { error: error.message }];
    return [400, { error: 'the request body was cut off' }];
  }
  return site.answer(text);
}

/** A body parser leaves bytes, text or parsed JSON. */
function textOf(body: unknown): string {
  if (body instanceof Uint8Array)
    return new TextDecoder('utf-8', { ignoreBOM: false }).decode(body);
  return typeof body === 'string' ? body : JSON.stringify(body);
}

function replyOf(status: number, type: string, text: string): Reply {
  return { status, headers: { ...PAGE_HEADERS, 'Content-Type': type }, text };
}

/** @throws {RangeError} as soon as the body is known to be too large, by its header if it has one */
export async function bodyOf(
  request: AsyncIterable<Uint8Array> & { readonly headers?: Readonly<Record<string, unknown>> },
  maxBytes: number,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  const tooLarge = (got: number | string): RangeError =>
    new RangeError(`the request must have at most ${maxBytes} bytes, got ${got}`);
  const declared = Number(request.headers?.['content-length']);
  if (declared > maxBytes) throw tooLarge(declared);
  const reader = request[Symbol.asyncIterator]();
  for (let next = await reader.next(); !next.done; next = await reader.next()) {
    bytes += next.value.length;
    if (bytes > maxBytes) {
      // Ending the reader would close the connection before the response is delivered.
      void Promise.allSettled([discardRest(reader)]);
      throw tooLarge('more');
    }
    chunks.push(next.value);
  }
  const body = new Uint8Array(bytes);
  let offset = 0;
  for (const chunk of chunks) {
    body.set(chunk, offset);
    offset += chunk.length;
  }
  return body;
}

async function discardRest(reader: AsyncIterator<Uint8Array>): Promise<void> {
  while (!(await reader.next()).done);
}
