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

type Event = 'commit' | 'restore' | 'retry' | 'compact' | 'error';

const channels = new Map<Event, Channel | undefined>();

/** Publishes on `ds:streams:<event>`. */
export function publish(event: Event, message: object): void {
  if (!channels.has(event)) {
    const module = (globalThis as Host).process?.getBuiltinModule?.('node:diagnostics_channel');
    channels.set(event, module?.channel(`ds:streams:${event}`));
  }
  const channel = channels.get(event);
  if (channel?.hasSubscribers) channel.publish(message);
}
