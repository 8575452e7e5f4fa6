/** The headers that the gateway adds, changes or removes (RFC 9110, 7.6). */
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { endToEnd } from './backend.ts';

export const VIA_NAME = 'ds-gateway';

/** Also matches underscores, because some servers treat `X_Caller` as `X-Caller`. */
const REPLACED = /^(host|x[-_](api[-_]key|caller|forwarded[-_](for|host|proto)))$/;

/** Lists with one item per policy, to which both the gateway and the service contribute. */
const MERGED = ['ratelimit', 'ratelimit-policy'];

/** The headers for the backend. `caller` is undefined for a request without a key. */
export function requestHeaders(
  request: IncomingMessage,
  caller: string | undefined,
  host: string | undefined,
): IncomingHttpHeaders {
  const passed = Object.entries(endToEnd(request.headers)).filter(([name]) => !REPLACED.test(name));
  // Read the original headers, because a client can strip fields through `Connection`.
  const { 'x-forwarded-for': before = [], via = [], ...given } = request.headers;
  const forwards = remainingForwards(request);
  return {
    ...Object.fromEntries(passed),
    ...(caller !== undefined && { 'x-caller': caller }),
    ...(host !== undefined && { 'x-forwarded-host': host }),
    ...(forwards !== undefined && { 'max-forwards': String(forwards - 1) }),
    via: [via, `${request.httpVersion} ${VIA_NAME}`].flat().join(', '),
    'x-forwarded-for': [before, request.socket.remoteAddress ?? []].flat().join(', '),
    // Only a TLS terminator in front of the gateway knows that the caller used HTTPS.
    'x-forwarded-proto': /^https\b/i.test(String(given['x-forwarded-proto'])) ? 'https' : 'http',
    'x-request-id': given['x-request-id'],
  };
}

/** `Max-Forwards`, which applies only to OPTIONS and TRACE (7.6.2). */
export function remainingForwards({ method, headers }: IncomingMessage): number | undefined {
  const value = String(headers['max-forwards']);
  const applies = (method === 'OPTIONS' || method === 'TRACE') && /^\d{1,9}$/.test(value);
  return applies ? Number(value) : undefined;
}

/** Combines the service's headers with those already set on `response`. */
export function responseHeaders(
  response: ServerResponse,
  service: IncomingHttpHeaders,
): IncomingHttpHeaders {
  // Services often echo the id, and a cached response carries another request's.
  const { 'x-request-id': _, ...headers } = service;
  for (const name of MERGED) {
    if (headers[name] === undefined || !response.hasHeader(name)) continue;
    headers[name] = `${response.getHeader(name)}, ${headers[name]}`;
  }
  return headers;
}
