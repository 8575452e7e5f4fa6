/** An error response in the problem details format (RFC 9457). */
import { STATUS_CODES } from 'node:http';
import { RateLimitError } from '@ds/ratelimit';
import { ResilienceError } from '@ds/resilience';
import type { Outcome } from '../monitoring/metrics.ts';
import type { ProxyResponse } from './exchange.ts';

export class Problem extends Error {
  override readonly name = 'Problem';
  readonly status: number;
  readonly outcome: Outcome;

  constructor(status: number, detail: string, outcome: Outcome = 'limited') {
    super(detail);
    this.status = status;
    this.outcome = outcome;
  }

  toResponse(): ProxyResponse {
    const { status, message: detail } = this;
    const body = Buffer.from(JSON.stringify({ title: STATUS_CODES[status], status, detail }));
    const headers = {
      'content-type': 'application/problem+json',
      ...(status === 401 && { 'www-authenticate': 'ApiKey header="X-Api-Key"' }),
      ...(status === 503 && { 'retry-after': '1' }),
    };
    return { status, headers, body };
  }
}

export const OVERLOADED: Problem = new Problem(
  503,
  'the service is overloaded; retry later',
  'shed',
);

/** Maps an error to a response that reveals no internal details. */
export function problemOf(error: unknown): Problem {
  if (error instanceof Problem) return error;
  if (error instanceof RateLimitError) return OVERLOADED;
  if (error instanceof ResilienceError) return new Problem(503, 'the service is down', 'broken');
  if ((error as Error).name === 'TimeoutError') {
    return new Problem(504, 'the service did not answer in time', 'broken');
  }
  return new Problem(502, 'the service failed', 'broken');
}
