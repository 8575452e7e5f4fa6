/** Diagnostics channels, looked up at run time so that browser bundles do not import Node. */
export interface Channel {
  readonly hasSubscribers: boolean;
  publish(message: unknown): void;
}

interface Host {
  readonly process?: {
    getBuiltinModule?(name: 'node:diagnostics_channel'): { channel(name: string): Channel };
  };
}

/** Publishes a rare event on `ds:broker:<event>`. */
export function emit(event: 'assigned' | 'revoked' | 'evicted' | 'error', message: object): void {
  const channels = (globalThis as Host).process?.getBuiltinModule?.('node:diagnostics_channel');
  channels?.channel(`ds:broker:${event}`).publish(message);
}

/** Returns `ds:broker:<event>`, for frequent events that check `hasSubscribers` first. */
export function channelOf(event: string): Channel | undefined {
  const channels = (globalThis as Host).process?.getBuiltinModule?.('node:diagnostics_channel');
  return channels?.channel(`ds:broker:${event}`);
}
