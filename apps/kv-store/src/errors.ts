/** Error codes; docs/errors.md explains each. */
export type KvErrorCode =
  | 'KV_BAD_REQUEST'
  | 'KV_UNAUTHORIZED'
  | 'KV_TOO_LARGE'
  | 'KV_NOT_FOUND'
  | 'KV_METHOD_NOT_ALLOWED'
  | 'KV_CONFLICT'
  | 'KV_QUOTA'
  | 'KV_NO_LEASE'
  | 'KV_SESSION_EXPIRED'
  | 'KV_SESSION_STALE'
  | 'KV_NO_LEADER'
  | 'KV_NOT_LEADER'
  | 'KV_UNSAFE_CHANGE'
  | 'KV_OVERLOADED'
  | 'KV_UNCERTAIN'
  | 'KV_TIMED_OUT'
  | 'KV_CLOSED'
  | 'KV_FAILED'
  | 'KV_UNREACHABLE'
  | 'KV_PROTOCOL';

/** Lists every code, and so also validates codes received from the wire. */
const HTTP_STATUS: Record<KvErrorCode, number> = {
  KV_BAD_REQUEST: 400,
  KV_UNAUTHORIZED: 401,
  KV_TOO_LARGE: 413,
  KV_NOT_FOUND: 404,
  KV_METHOD_NOT_ALLOWED: 405,
  KV_CONFLICT: 412,
  KV_QUOTA: 507,
  KV_NO_LEASE: 410,
  KV_SESSION_EXPIRED: 410,
  KV_SESSION_STALE: 409,
  KV_NO_LEADER: 503,
  KV_NOT_LEADER: 421,
  KV_UNSAFE_CHANGE: 409,
  KV_OVERLOADED: 503,
  KV_UNCERTAIN: 504,
  KV_TIMED_OUT: 504,
  KV_CLOSED: 503,
  KV_FAILED: 500,
  // Client-side codes, never sent by a server.
  KV_UNREACHABLE: 502,
  KV_PROTOCOL: 502,
};

export interface KvErrorOptions extends ErrorOptions {
  /** Suggested delay before a retry, in ms. */
  readonly retryAfterMs?: number | undefined;
  /** For `KV_CONFLICT`: the key's current version, or 0 if it does not exist. */
  readonly currentVersion?: number | undefined;
  /** For `KV_CONFLICT`: the 0-based index of the operation whose condition failed. */
  readonly operation?: number | undefined;
}

/** The error class of both server and clients. Match on `code`. */
export class KvError extends Error {
  override readonly name = 'KvError';
  readonly code: KvErrorCode;
  readonly retryAfterMs: number | undefined;
  readonly currentVersion: number | undefined;
  readonly operation: number | undefined;

  constructor(code: KvErrorCode, message: string, options: KvErrorOptions = {}) {
    super(message, options);
    this.code = code;
    this.retryAfterMs = options.retryAfterMs;
    this.currentVersion = options.currentVersion;
    this.operation = options.operation;
  }
}

/** The HTTP status for a code. */
export function httpStatusOf(code: KvErrorCode): number {
  return HTTP_STATUS[code];
}

/** Whether a string from the wire is one of our codes. */
export function isKvErrorCode(code: unknown): code is KvErrorCode {
  return typeof code === 'string' && Object.hasOwn(HTTP_STATUS, code);
}

/** Invalid server options; the message names the cause. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}
