/**
 * The package's diagnostics channels. A limiter's own decisions take nanoseconds, so they are only
 * counted in `status()`.
 */
import { type DiagnosticsChannel, diagnosticsChannel } from '@ds/internal';

/** The component that could not get a decision, and its `name` option. */
export interface Reporter {
  readonly source: 'redis' | 'postgres' | 'distributed' | 'processes' | 'cluster' | 'http';
  readonly name: string;
}

/** The middleware has denied a request over the limit. */
export const requestDenied: DiagnosticsChannel<{
  readonly name: string;
  readonly key: string;
  readonly cost: number;
  readonly retryAfterMs: number;
}> = /* @__PURE__ */ diagnosticsChannel('ds:ratelimit:denied');

/** The middleware has shed a request because of overload. */
export const requestShed: DiagnosticsChannel<{ readonly name: string; readonly priority: string }> =
  /* @__PURE__ */ diagnosticsChannel('ds:ratelimit:shed');

/** A call could not use its limit, because the store, owner or limiter is unavailable. */
export const limitUnavailable: DiagnosticsChannel<Reporter & { readonly error: unknown }> =
  /* @__PURE__ */ diagnosticsChannel('ds:ratelimit:unavailable');

/** A quota could not save its usage. */
export const saveFailed: DiagnosticsChannel<{ readonly name: string; readonly error: unknown }> =
  /* @__PURE__ */ diagnosticsChannel('ds:ratelimit:save-failed');
