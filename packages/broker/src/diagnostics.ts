/** Diagnostics channels, looked up at run time so that browser bundles do not import Node. */
interface Channel {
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
