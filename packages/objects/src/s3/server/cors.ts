/**
 * Cross-origin requests, as the Fetch standard defines them. They let a page use presigned URLs.
 *
 * A preflight is never signed, so its answer depends on nothing but the origin. CORS grants no
 * access: the request itself still needs its signature, and cookies mean nothing here.
 */
import type { IncomingMessage } from 'node:http';
import { type Validator, validator } from '@ds/internal';
import type { Reply } from './exchange.ts';
import { S3Error } from './s3-error.ts';

const PREFLIGHT_LIFETIME_SECONDS = 3600;

/** A browser sends exactly this serialization, so any other would never match. */
export const ORIGIN: Validator<string> = validator(
  `'*', or an origin without a path or default port, such as "https://app.example.com"`,
  (value) => {
    if (value === '*') return true;
    if (typeof value !== 'string' || !URL.canParse(value)) return false;
    const { protocol, host } = new URL(value);
    return !host.includes('*') && value === `${protocol}//${host}`;
  },
  'string',
);

/**
 * Sets the headers that let an allowed origin read any response, including an error.
 * Returns true if the request was a preflight, which is then answered.
 */
export function applyCors(
  origins: ReadonlySet<string>,
  { method, headers }: IncomingMessage,
  reply: Reply,
): boolean {
  const { origin } = headers;
  const { response } = reply;
  const isAllowed = origin !== undefined && (origins.has(origin) || origins.has('*'));
  // Also without an origin, or a cache would serve that response to a page.
  if (origins.size > 0) response.appendHeader('vary', 'Origin');
  if (isAllowed) {
    response.setHeader('access-control-allow-origin', origins.has(origin) ? origin : '*');
    // A multipart upload needs the ETag of each part.
    response.setHeader('access-control-expose-headers', '*');
  }
  if (method !== 'OPTIONS' || origin === undefined) return false;
  if (!isAllowed) {
    throw new S3Error('AccessDenied', `the origin ${origin} is not among the server's corsOrigins`);
  }
  reply.empty(200, {
    'access-control-allow-methods': 'GET, HEAD, PUT, POST, DELETE',
    // The wildcard would not cover Authorization.
    'access-control-allow-headers': headers['access-control-request-headers'] ?? '',
    'access-control-max-age': String(PREFLIGHT_LIFETIME_SECONDS),
  });
  return true;
}
