/** Reads the delay that a service requested (RFC 9110, 10.2.3) from an error or a response. */

interface Failure {
  readonly retryAfterMs?: unknown;
  readonly headers?: { get?(name: string): unknown; readonly 'retry-after'?: unknown };
  readonly response?: Failure;
}

/**
 * Reads `retryAfterMs`, or the `Retry-After` header in `headers` or `response.headers`.
 * @returns `undefined` if it is absent or invalid
 */
export function requestedDelayMs(failure: unknown, nowMs: number): number | undefined {
  const { retryAfterMs, response, headers = response?.headers } = Object(failure) as Failure;
  if (typeof retryAfterMs === 'number') return retryAfterMs;
  const header = headers?.get?.('retry-after') ?? headers?.['retry-after'];
  const value = String(header ?? '').trim();
  if (/^\d+(\.\d+)?$/.test(value)) return Number(value) * 1_000;
  // All three HTTP date formats start with a weekday and are in GMT, which asctime leaves implicit.
  if (!/^[A-Z][a-z]{2}/.test(value)) return undefined;
  const atMs = Date.parse(value.endsWith('GMT') ? value : `${value} GMT`);
  return Number.isNaN(atMs) ? undefined : Math.max(0, atMs - nowMs);
}
