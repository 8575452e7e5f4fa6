/**
 * Builds the rate-limit headers and error responses for clients.
 *
 * Sources: draft-ietf-httpapi-ratelimit-headers-10, RFC 9110 (`Retry-After`), RFC 9457 (problem
 * details).
 */

import type { AsyncLimiter, Decision } from '../limiter.ts';
import { warnOnce } from '../warnings.ts';

export interface LimitResponse {
  readonly headers: Readonly<Record<string, string>>;
  /** The error response to send instead of serving the request. Undefined if it is allowed. */
  readonly refusal?: { readonly status: number; readonly body: string };
  /**
   * Must be called once with the status of the completed response, which decides whether it counts,
   * or with undefined if the client has disconnected before.
   */
  readonly onResponse?: (status: number | undefined) => Promise<void>;
}

/** Replaces parts of the default 429 response. */
export interface DeniedResponse {
  /** From 200 to 599, and one that permits a body. @default 429 */
  readonly status?: number;
  /** Added to `RateLimit`, `Retry-After` and the other default headers, or replacing them. */
  readonly headers?: Readonly<Record<string, string>>;
  /** A string is sent as plain text, and an object as JSON. @default RFC 9457 problem details */
  readonly body?: string | object;
}

export type Refusal = Required<Omit<LimitResponse, 'onResponse'>>;

const TYPES = 'https://iana.org/assignments/http-problem-types#';

const seconds = (ms: number): number => Math.ceil(ms / 1_000);

/**
 * @param name the policy's name in the headers
 * @param nextQuotaMs the time until more quota is available, if the request is allowed
 */
export function responseFor(
  decision: Decision,
  policy: AsyncLimiter['policy'],
  name: string,
  nextQuotaMs: number,
): LimitResponse {
  const { allowed, remaining, retryAfterMs } = decision;
  // The draft's parameters: quota, window in seconds; remaining quota, seconds until there is more.
  const headers: Record<string, string> = {
    'RateLimit-Policy': `"${name}";q=${policy.limit};w=${seconds(policy.windowMs)}`,
    RateLimit: `"${name}";r=${remaining};t=${seconds(allowed ? nextQuotaMs : retryAfterMs)}`,
  };
  if (allowed) return { headers };
  // Omit the retry time if the cost exceeds the capacity, since no retry can succeed.
  if (retryAfterMs === Number.POSITIVE_INFINITY) headers.RateLimit = `"${name}";r=${remaining}`;
  else headers['Retry-After'] = String(seconds(retryAfterMs));
  return refuse(429, headers, 'quota-exceeded', 'Too many requests', name);
}

/** Applies the user's changes to a 429 response. */
export function customized({ headers, refusal }: LimitResponse, custom: DeniedResponse): Refusal {
  const { status = refusal!.status, body = refusal!.body } = custom;
  const isText = typeof body === 'string';
  const merged = { ...headers };
  if (custom.body !== undefined) {
    merged['Content-Type'] = isText ? 'text/plain; charset=utf-8' : 'application/json';
  }
  // `Headers` rejects invalid names and values here, before a part of the response is written.
  new Headers(custom.headers).forEach((value, name) => {
    merged[Object.keys(merged).find((known) => known.toLowerCase() === name) ?? name] = value;
  });
  return { headers: merged, refusal: { status, body: isText ? body : JSON.stringify(body) } };
}

/**
 * Appends to a header set by earlier limiters, such as a per-minute and a per-day limit, so that
 * the client sees all of them.
 */
export function mergeHeader(before: unknown, name: string, value: string): string {
  if (!name.startsWith('RateLimit') || typeof before !== 'string') return value;
  if (name === 'RateLimit-Policy' && before.split(', ').includes(value)) {
    warnOnce(
      value,
      `a request has passed the limit ${value} twice. If this is one middleware, each request ` +
        'counts twice: mount it in one place. If there are two, give each its own name.',
    );
  }
  return `${before}, ${value}`;
}

/** The 503 response for an unavailable limiter. */
export function unavailable(name: string): Refusal {
  const headers = { 'Retry-After': '1' };
  return refuse(503, headers, 'temporary-reduced-capacity', 'Cannot count requests now', name);
}

/** The 503 response for a shed request. */
export function overloaded(name: string): Refusal {
  const headers = { 'Retry-After': '1' };
  return refuse(503, headers, 'temporary-reduced-capacity', 'Too many requests at a time', name);
}

function refuse(
  status: number,
  headers: Record<string, string>,
  type: string,
  title: string,
  name: string,
): Refusal {
  const problem = { type: TYPES + type, title, status, 'violated-policies': [name] };
  return {
    headers: {
      ...headers,
      'Content-Type': 'application/problem+json',
      'Cache-Control': 'no-store',
    },
    refusal: { status, body: JSON.stringify(problem) },
  };
}
