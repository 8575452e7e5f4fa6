/** An error response in the problem details format (RFC 9457). */
import { type ServerResponse, STATUS_CODES } from 'node:http';
import { RateLimitError } from '@ds/ratelimit';
import { ResilienceError } from '@ds/resilience';
import type { Outcome } from './metrics.ts';

export class Problem extends Error {
  override readonly name = 'Problem';
  readonly status: number;
  readonly outcome: Outcome;

  constructor(status: number, detail: string, outcome: Outcome = 'limited') {
    super(detail);
    this.status = status;
    this.outcome = outcome;
  }

  send(response: ServerResponse): void {
    const { status, message: detail } = this;
    if (status === 401) response.setHeader('WWW-Authenticate', 'ApiKey header="X-Api-Key"');
    if (status === 503) response.setHeader('Retry-After', '1');
    response.writeHead(status, { 'Content-Type': 'application/problem+json' });
    response.end(JSON.stringify({ title: STATUS_CODES[status], status, detail }));
  }
}

/** Maps an error to a response that reveals no internal details. */
export function problemOf(error: unknown): Problem {
  if (error instanceof Problem) return error;
  if (error instanceof RateLimitError) {
    return new Problem(503, 'the service is overloaded; retry later', 'shed');
  }
  if (error instanceof ResilienceError) return new Problem(503, 'the service is down', 'broken');
  if ((error as Error).name === 'TimeoutError') {
    return new Problem(504, 'the service did not answer in time', 'broken');
  }
  return new Problem(502, 'the service failed', 'broken');
}
