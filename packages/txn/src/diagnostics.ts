/** Diagnostics channels, looked up at run time so that browser bundles do not import them. */
interface Channel {
  readonly hasSubscribers: boolean;
  publish(message: unknown): void;
}

interface Host {
  readonly process?: {
    getBuiltinModule?(name: 'node:diagnostics_channel'): { channel(name: string): Channel };
  };
}

type Event = 'retry' | 'sync' | 'recover' | 'error';

const channels = new Map<Event, Channel | undefined>();

/** Publishes on `ds:txn:<event>`. */
export function publish(event: Event, message: object): void {
  if (!channels.has(event)) {
    const module = (globalThis as Host).process?.getBuiltinModule?.('node:diagnostics_channel');
    channels.set(event, module?.channel(`ds:txn:${event}`));
  }
  const channel = channels.get(event);
  if (channel?.hasSubscribers) channel.publish(message);
}
