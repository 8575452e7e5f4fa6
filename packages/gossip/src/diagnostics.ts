/** The package's `diagnostics_channel` channels, which are silent outside Node. */

interface Channel {
  publish(message: unknown): void;
}

interface Host {
  readonly process?: {
    getBuiltinModule?(name: 'node:diagnostics_channel'): { channel(name: string): Channel };
  };
}

const SILENT: Channel = { publish: () => {} };
const host = (globalThis as Host).process;

/** Publishes `{ self, member, previous }`. */
export const memberChanged: Channel =
  host?.getBuiltinModule?.('node:diagnostics_channel').channel('ds:gossip:change') ?? SILENT;

/** Publishes `{ self, problem }`. */
export const problemFound: Channel =
  host?.getBuiltinModule?.('node:diagnostics_channel').channel('ds:gossip:problem') ?? SILENT;
