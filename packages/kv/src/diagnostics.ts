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

function channel(name: string): Channel {
  const channels = (globalThis as Host).process?.getBuiltinModule?.('node:diagnostics_channel');
  return channels?.channel(name) ?? { hasSubscribers: false, publish: () => {} };
}

/** Reports `{ error }` when the engine rejects a group of writes. */
export const commitFailed: Channel = channel('ds:kv:commit-failed');
/** Reports `{ client, from, to }` when a client of `connectKv` moves to another server. */
export const failedOver: Channel = channel('ds:kv:failover');
