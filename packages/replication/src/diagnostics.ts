/** The package's diagnostics channels. */
import { type DiagnosticsChannel, diagnosticsChannel } from '@ds/internal';

type Event =
  | 'view'
  | 'rebuild'
  | 'hint'
  | 'read-repair'
  | 'anti-entropy'
  | 'collect'
  | 'snapshot'
  | 'chain-view'
  | 'capture-reset'
  | 'leader'
  | 'step-down'
  | 'error';

const channels = new Map<Event, DiagnosticsChannel>();

/** Publishes a rare event on `ds:replication:<event>`. */
export function publish(event: Event, message: object): void {
  if (!channels.has(event)) channels.set(event, diagnosticsChannel(`ds:replication:${event}`));
  channels.get(event)!.publish(message);
}

/** A commit of a multi-leader node has left a key with several concurrent values. */
export const conflicts: DiagnosticsChannel<{
  readonly node: string;
  readonly key: Uint8Array;
  readonly siblings: number;
}> = /* @__PURE__ */ diagnosticsChannel('ds:replication:conflict');
