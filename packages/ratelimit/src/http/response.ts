/**
 * What a client is told: how much it may ask for, what is left, and when to come again.
 *
 * Source: draft-ietf-httpapi-ratelimit-headers-10, RFC 9110 (`Retry-After`), RFC 9457 (problems).
 */

import type { AsyncLimiter, Decision } from '../limiter.ts';
import { warnOnce } from './warnings.ts';

export interface Answer {
  readonly headers: Readonly<Record<string, string>>;
  /** What to answer instead of serving the request; undefined when it is allowed. */
  readonly refusal?: { readonly status: number; readonly body: string };
}

const TYPES = 'https://iana.org/assignments/http-problem-types#';

const seconds = (ms: number): number => Math.ceil(ms / 1_000);

/** @param name what the policy is called in the headers */
export function answerTo(decision: Decision, policy: AsyncLimiter['policy'], name: string): Answer {
  const { allowed, remaining, retryAfterMs, resetAfterMs } = decision;
  const headers: Record<string, string> = {
    'RateLimit-Policy': `"${name}";q=${policy.limit};w=${seconds(policy.windowMs)}`,
    RateLimit: `"${name}";r=${remaining};t=${seconds(allowed ? resetAfterMs : retryAfterMs)}`,
  };
  if (allowed) return { headers };
  // A request that costs more than there ever is gets no time: coming again would not help.
  if (retryAfterMs === Number.POSITIVE_INFINITY) headers.RateLimit = `"${name}";r=${remaining}`;
  else headers['Retry-After'] = String(seconds(retryAfterMs));
  return refuse(429, headers, 'quota-exceeded', 'Too many requests', name);
}

/**
 * A header beside what limits before this one have said in it, as in front of an app with a limit
 * for each minute and one for each day: clients are told of both.
 */
export function besides(before: unknown, name: string, value: string): string {
  if (!name.startsWith('RateLimit') || typeof before !== 'string') return value;
  if (name === 'RateLimit-Policy' && before.split(', ').includes(value)) {
    warnOnce(
      value,
      `a request has passed the limit ${value} twice. If it is one middleware, each request ` +
        'counts twice: use it in one place. If there are two, give each its own name.',
    );
  }
  return `${before}, ${value}`;
}

/** For when the limiter itself cannot answer, as when its server is away. */
export function unavailable(name: string): Required<Answer> {
  const headers = { 'Retry-After': '1' };
  return refuse(503, headers, 'temporary-reduced-capacity', 'Cannot count requests now', name);
}

/** For when more requests come than can be served. */
export function overloaded(name: string): Required<Answer> {
  const headers = { 'Retry-After': '1' };
  return refuse(503, headers, 'temporary-reduced-capacity', 'Too many requests at a time', name);
}

function refuse(
  status: number,
  headers: Record<string, string>,
  type: string,
  title: string,
  name: string,
): Required<Answer> {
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
