/**
 * Optional Node.js features: diagnostics channels and `AsyncLocalStorage`. They are looked up at
 * run time, so that browser bundles do not import them.
 */
interface Channel {
  readonly hasSubscribers: boolean;
  publish(message: unknown): void;
}

interface Storage<T> {
  run<R>(value: T, work: () => R): R;
  getStore(): T | undefined;
}

interface Host {
  readonly process?: {
    getBuiltinModule?(name: 'node:diagnostics_channel'): { channel(name: string): Channel };
    getBuiltinModule?(name: 'node:async_hooks'): { AsyncLocalStorage: new () => Storage<never> };
  };
}

const host = (globalThis as Host).process;
const SILENT: Channel = { hasSubscribers: false, publish: () => {} };

/** `ds:cache:load-failed` reports every failed load, including background refreshes. */
export const loadFailed: Channel =
  host?.getBuiltinModule?.('node:diagnostics_channel').channel('ds:cache:load-failed') ?? SILENT;

/** `ds:cache:tier-away` reports every failure to reach the shared tier. */
export const tierUnavailable: Channel =
  host?.getBuiltinModule?.('node:diagnostics_channel').channel('ds:cache:tier-away') ?? SILENT;

/**
 * Returns an `AsyncLocalStorage`, or a fallback that holds the value only during the synchronous
 * part of `run`.
 */
export function asyncStorage<T>(): Storage<T> {
  const hooks = host?.getBuiltinModule?.('node:async_hooks');
  if (hooks) return new (hooks.AsyncLocalStorage as unknown as new () => Storage<T>)();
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
