/** Errors as `application/problem+json` (RFC 9457), with a stable `code` to match on. */
import { type ServerResponse, STATUS_CODES } from 'node:http';
import { httpStatusOf, isKvErrorCode, KvError, type KvErrorCode } from '../errors.ts';

export interface Problem {
  readonly type: 'about:blank';
  readonly title: string;
  readonly status: number;
  readonly code: KvErrorCode;
  readonly detail: string;
  readonly currentVersion?: number;
  readonly operation?: number;
  readonly retryAfterMs?: number;
}

/**
 * Sends `error` as the response. node:http drains the remaining request body; if the connection
 * were closed instead, a client that is still sending would never see the response.
 */
export function sendProblem(response: ServerResponse, error: KvError): void {
  const { code, message, currentVersion, operation, retryAfterMs } = error;
  const status = httpStatusOf(code);
  const problem: Problem = {
    type: 'about:blank',
    title: STATUS_CODES[status] ?? 'Error',
    status,
    code,
    detail: message,
    ...(currentVersion === undefined ? {} : { currentVersion }),
    ...(operation === undefined ? {} : { operation }),
    ...(retryAfterMs === undefined ? {} : { retryAfterMs }),
  };
  const body = JSON.stringify(problem);
  const headers: Record<string, string | number> = {
    'Content-Type': 'application/problem+json',
    'Content-Length': Buffer.byteLength(body),
  };
  if (status === 503)
    headers['Retry-After'] = Math.max(1, Math.ceil((retryAfterMs ?? 1_000) / 1_000));
  response.writeHead(status, headers);
  response.end(body);
}

/** Parses a problem document; `undefined` if it has no known code. */
export function problemToError(json: unknown): KvError | undefined {
  if (typeof json !== 'object' || json === null) return undefined;
  const { code, detail, currentVersion, operation, retryAfterMs } = json as Partial<Problem>;
  if (!isKvErrorCode(code)) return undefined;
  return new KvError(code, typeof detail === 'string' ? detail : code, {
    currentVersion: typeof currentVersion === 'number' ? currentVersion : undefined,
    operation: typeof operation === 'number' ? operation : undefined,
    retryAfterMs: typeof retryAfterMs === 'number' ? retryAfterMs : undefined,
  });
}
