/**
 * Optional Node.js features: diagnostics channels and `AsyncLocalStorage`. They are looked up at
 * run time, so that browser bundles do not import them.
 */
import {
  builtinModule,
  type DiagnosticsChannel,
  diagnosticsChannel,
  type Operation,
} from '@ds/internal';

interface Storage<T> {
  run<R>(value: T, work: () => R): R;
  getStore(): T | undefined;
}

interface AsyncHooks {
  AsyncLocalStorage: new <T>() => Storage<T>;
}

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

/**
 * Returns an `AsyncLocalStorage`, or a fallback that holds the value only during the synchronous
 * part of `run`.
 */
export function asyncStorage<T>(): Storage<T> {
  const hooks = builtinModule<AsyncHooks>('node:async_hooks');
  if (hooks) return new hooks.AsyncLocalStorage<T>();
  let current: T | undefined;
  return {
    getStore: () => current,
    run: (value, work) => {
      const before = current;
      current = value;
      try {
        return work();
      } finally {
        current = before;
      }
    },
  };
}
