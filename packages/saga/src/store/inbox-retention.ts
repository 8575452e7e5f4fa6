/**
 * What retention does with the signals of an expired saga. It removes the history, and the inbox only if
 * that has no unread message. An earlier release may have kept some for the next start, however late it comes.
 */
import type { StreamWrite } from '@ds/journal';
import type { RunCore } from '../core/run-core.ts';
import { isEndless } from '../definition/steps.ts';
import { type Inbox, messageRecord } from './inbox.ts';
import { inboxStreamsOf } from './stream-names.ts';

/**
 * Senders expect no version, but they append only to a saga that they have just seen running. So after
 * this time, no further message is expected for the ended saga.
 */
const SENDERS_DONE_MS = 35_000;

/**
 * Whether an ended saga must be kept for now.
 * @param endedForMs false if no other process can be sending
 */
export async function needsHistory<Tx>(
  inbox: Inbox<Tx>,
  endedForMs: number | false,
): Promise<boolean> {
  if (inbox.head === 0) return false;
  if (endedForMs !== false && endedForMs < SENDERS_DONE_MS) return true;
  // A message has yet to start the next run, which takes its definition from this one.
  for (let version = inbox.cursor.seen + 1; version <= inbox.head; version += 1) {
    if ((await inbox.at(version)).restart) return true;
  }
  return inbox.cursor.restarts > 0;
}

/** One write for each unread signal of a history. Their ids make an interrupted move harmless. */
export function unreadAsMessages(core: RunCore): StreamWrite[] {
  const { id, run, definition } = core;
  if (!isEndless(definition.steps)) return [];
  return core.signals.pending().map(({ type, name, payload }, at) => {
    const draft = { saga: definition.name, run, name, payload };
    const message = type === 'signalled' ? { ...draft, isChecked: true as const } : draft;
    const records = [messageRecord(`~unread ${run} ${at}`, message)];
    return { stream: inboxStreamsOf(id).messages, records };
  });
}
