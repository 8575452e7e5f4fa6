/** Validates a stored response with the service, and applies the 304 response (RFC 9111, 4.3). */
import type { IncomingHttpHeaders as Headers } from 'node:http';
import type { ProxyRequest } from '../http/exchange.ts';
import { isPersonalUpdate, PERSONAL_FIELDS, type Requester, variedNames } from './cacheability.ts';
import { omitFields, opaqueTag, withoutFields } from './stored-response.ts';

export const CONDITIONS: readonly string[] = ['if-none-match', 'if-modified-since'];

/** They describe the stored bytes, so a 304 response must not change them (3.2). */
const OF_THE_BODY = [
  'content-length',
  'content-encoding',
  'content-range',
  'content-md5',
  'content-digest',
  'repr-digest',
];
/**
 * The headers that decide whether and how long a response is stored. They say nothing about a user,
 * so any 304 response may update them.
 */
const OF_FRESHNESS = ['age', 'cache-control', 'date', 'expires', 'vary'];

export function hasValidator(stored: Headers): boolean {
  return stored.etag !== undefined || stored['last-modified'] !== undefined;
}

/** The request with the stored response's validators in place of the caller's (4.3.1). */
export function conditionalRequest(request: ProxyRequest, stored: Headers): ProxyRequest {
  const { etag, 'last-modified': modified } = stored;
  const conditional = withoutFields(request, CONDITIONS);
  if (etag !== undefined) conditional.headers['if-none-match'] = etag;
  if (modified !== undefined) conditional.headers['if-modified-since'] = modified;
  return conditional;
}

/** Whether a 304 response is about the stored version, and not another one (4.3.4). */
export function confirms(update: Headers, stored: Headers): boolean {
  if (stored.etag === undefined || update.etag === undefined) return true;
  return opaqueTag(update.etag) === opaqueTag(stored.etag);
}

/** The fields of a stored response after a 304 response (3.2). */
export function updated(stored: Headers, update: Headers): Headers {
  const headers = { ...omitFields(stored, ['age', 'date']), ...omitFields(update, OF_THE_BODY) };
  // Keep the stored `Vary` names that the 304 omits. The stored body still depends on those
  // headers, even if the service's code that adds them to `Vary` does not run for a 304.
  const known = variedNames(update);
  const omitted = variedNames(stored).filter((name) => !known.includes(name));
  if (update.vary === undefined || omitted.length === 0) return headers;
  return { ...headers, vary: [...known, ...omitted].join(', ') };
}

/**
 * Returns the headers of a 304 response that may be merged into the stored response. A 304 for one
 * user may renew a public response, but must not add that user's headers to it. Its cookies are
 * left in, so that the rules that decide on storing can see them.
 */
export function sharedUpdate(update: Headers, requester: Requester): Headers {
  if (!isPersonalUpdate(update, requester)) return update;
  const isKept = (name: string): boolean =>
    OF_FRESHNESS.includes(name) || PERSONAL_FIELDS.includes(name);
  return Object.fromEntries(Object.entries(update).filter(([name]) => isKept(name)));
}
