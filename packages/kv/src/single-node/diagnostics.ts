/** Loaded at run time, so that browser bundles exclude `node:diagnostics_channel`. */

interface Channel {
  readonly hasSubscribers: boolean;
  publish(message: unknown): void;
}

interface Host {
  readonly process?: {
    getBuiltinModule?(name: 'node:diagnostics_channel'): { channel(name: string): Channel };
  };
}

/** `ds:kv:commit-failed` reports `{ error }` when the engine rejects a group of writes. */
export const commitFailed: Channel = (globalThis as Host).process
  ?.getBuiltinModule?.('node:diagnostics_channel')
  .channel('ds:kv:commit-failed') ?? { hasSubscribers: false, publish: () => {} };
