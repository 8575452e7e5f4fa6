/** The package's diagnostics channels. */
import { type DiagnosticsChannel, diagnosticsChannel, type Operation } from '@ds/internal';
import type { Isolation } from './transactions.ts';

/** One `run` or `serial`, including its retries. Ends with `{ attempts }`. */
export const runs: DiagnosticsChannel<Operation<{ readonly isolation: Isolation | 'serial' }>> =
  /* @__PURE__ */ diagnosticsChannel('ds:txn:run');

type Event = 'retry' | 'sync' | 'recover' | 'error';

const channels = new Map<Event, DiagnosticsChannel>();

/** Publishes on `ds:txn:<event>`. */
export function publish(event: Event, message: object): void {
  if (!channels.has(event)) channels.set(event, diagnosticsChannel(`ds:txn:${event}`));
  channels.get(event)!.publish(message);
}
