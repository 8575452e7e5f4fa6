/** Loaded at run time, so that browser bundles exclude `node:diagnostics_channel`. */

export interface Channel {
  readonly hasSubscribers: boolean;
  publish(message: unknown): void;
}

interface Host {
  readonly process?: {
    getBuiltinModule?(name: 'node:diagnostics_channel'): { channel(name: string): Channel };
  };
}

export function channel(name: string): Channel {
  const channels = (globalThis as Host).process?.getBuiltinModule?.('node:diagnostics_channel');
  return channels?.channel(name) ?? { hasSubscribers: false, publish: () => {} };
}

/** Reports `{ name, epoch }` when a router learns a newer map. */
export const mapChanged: Channel = channel('ds:shard:map');
