/**
 * Diagnostics channels, named `ds:<package>:<event>`. The Node module is looked up at run time, so
 * browser bundles do not import it, and their channels are silent.
 *
 * A publisher on a hot path checks `hasSubscribers` before it builds a message.
 */
import { builtinModule } from '../host.ts';

export interface DiagnosticsChannel<Message = unknown> {
  readonly hasSubscribers: boolean;
  publish(message: Message): void;
}

interface Channels {
  channel(name: string): DiagnosticsChannel;
}

/** Returns the channel `name`. Keep it in a module-level constant. */
export function diagnosticsChannel<Message = unknown>(
  name: `ds:${string}:${string}`,
): DiagnosticsChannel<Message> {
  const module = builtinModule<Channels>('node:diagnostics_channel');
  return module?.channel(name) ?? { hasSubscribers: false, publish() {} };
}
