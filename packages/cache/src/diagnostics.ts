/** The diagnostics channels of the package. */
import { type DiagnosticsChannel, diagnosticsChannel, type Operation } from '@ds/internal';

/** One load, which all concurrent callers share. */
export const loads: DiagnosticsChannel<
  Operation<{ readonly key: unknown; readonly background: boolean }>
> = /* @__PURE__ */ diagnosticsChannel('ds:cache:load');

/** Reports `{ key, error }` for every failed load, including background refreshes. */
export const loadFailed: DiagnosticsChannel =
  /* @__PURE__ */ diagnosticsChannel('ds:cache:load-failed');

/** Reports `{ error }` for every failure to reach the shared tier. */
export const tierUnavailable: DiagnosticsChannel =
  /* @__PURE__ */ diagnosticsChannel('ds:cache:tier-away');

/** Reports `{ changes, error }` when the write-behind queue fails to write or to clean its log. */
export const writeFailed: DiagnosticsChannel =
  /* @__PURE__ */ diagnosticsChannel('ds:cache:write-failed');
