/**
 * Puts a rate limit or load shedding around a Fetch API handler. The host gets back whatever the
 * handler returned or threw.
 *
 * Next.js middleware returns nothing to let a request through, as Bun's handlers do after
 * `server.upgrade`. That is a success.
 */
import { argument, callable, hasMethods } from '@ds/internal';
import { type LimitResponse, mergeHeader } from './response.ts';

/** A Fetch API handler, as in workers, Bun and Deno. Next.js passes a subclass of `Request`. */
export type Handler<Rest extends unknown[], HostRequest extends Request = Request> = (
  request: HostRequest,
  ...rest: Rest
) => Response | Promise<Response>;

/**
 * Refuses a request, or calls `serve`, which resolves to the response's status. It rejects with
 * whatever the handler threw. If the gate resolves to undefined, the response is left as it is.
 * @param rest the host's further arguments
 */
type Gate<HostRequest> = (
  request: HostRequest,
  serve: () => Promise<number>,
  rest: readonly unknown[],
) => Promise<LimitResponse | undefined>;

export function wrapHandler<Rest extends unknown[], HostRequest extends Request = Request>(
  who: string,
  handler: Handler<Rest, HostRequest>,
  gate: Gate<HostRequest>,
): (request: HostRequest, ...rest: Rest) => Promise<Response> {
  argument(`${who}: the handler`, handler, callable);
  return async (request, ...rest) => {
    let outcome!: Promise<Response>;
    const serve = (): Promise<number> => {
      outcome = new Promise((resolve) => resolve(handler(request, ...rest)));
      return outcome.then(statusOfResult);
    };
    const verdict = await gate(request, serve, rest);
    if (verdict === undefined) return outcome;
    const { headers, refusal } = verdict;
    if (refusal) return new Response(refusal.body, { status: refusal.status, headers });
    return withHeaders(await outcome, headers);
  };
}

/**
 * A host such as workerd drops a request's unfinished work once it has the response. So the work
 * goes to the `waitUntil` among the host's arguments, and without one the response waits for it.
 */
export async function finishInRequest(
  work: Promise<void>,
  rest: readonly unknown[],
): Promise<void> {
  const context = rest.findLast((each) => hasMethods(each, 'waitUntil'));
  if (context) (context as { waitUntil(work: Promise<void>): void }).waitUntil(work);
  else await work;
}

/** As `isRedirectError` and `isHTTPAccessFallbackError` of Next.js read it. */
const NEXT_DIGEST = /^(?:NEXT_REDIRECT;.*|NEXT_HTTP_ERROR_FALLBACK);(\d{3});?$/s;

/**
 * Some handlers respond by throwing: `redirect()` and `notFound()` of Next.js throw an error that
 * has their status, and other routers throw the `Response` of a redirect. Rethrows anything else.
 */
export function statusOfThrown(thrown: unknown): number {
  const { digest, status, headers } = Object(thrown);
  if (status >= 300 && status < 400 && headers?.has?.('location')) return status;
  const inDigest = typeof digest === 'string' && NEXT_DIGEST.exec(digest)?.[1];
  if (!inDigest) throw thrown;
  return Number(inDigest);
}

function statusOfResult(response: Response | undefined): number {
  // `Response.error()` has the status 0.
  return response ? response.status || 500 : 200;
}

function withHeaders(response: Response, headers: LimitResponse['headers']): Response {
  // A WebSocket upgrade (101) or a network error response cannot be copied.
  if (!response || response.status < 200) return response;
  // Copy the response, because the headers of a fetched one are immutable.
  const copy = new Response(response.body, response);
  for (const name in headers) {
    copy.headers.set(name, mergeHeader(copy.headers.get(name), name, headers[name]!));
  }
  return copy;
}
