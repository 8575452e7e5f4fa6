/** The sender's decisions about a signal: where it goes, and whether the inbox takes it. */
import { MAX_UNREAD, MAX_UNREAD_LENGTH, MAX_UNREAD_NAMES } from '../core/inbox-cursor.ts';
import type { RunCore } from '../core/run-core.ts';
import {
  checkedPayload,
  isAwaited,
  mayPassOn,
  readsOnce,
  signalNamed,
  whyTooLate,
} from '../core/signal-rules.ts';
import type { Signal, Start } from '../core/start-or-signal.ts';
import { SagaError } from '../errors.ts';
import type { Draft, Inbox } from './inbox.ts';

export interface SentSignal {
  readonly signal: Signal;
  readonly start?: Start | undefined;
  readonly idempotencyKey?: string | undefined;
  readonly requestId?: string | undefined;
}

export interface Sender {
  /** Whether it owns the saga, or takes it over with this append. */
  readonly isOwner: boolean;
  /** False while a worker of 0.7.0 may run the saga. */
  readonly ownersReadInboxes: boolean;
}

/**
 * Whether a signal goes to the inbox. The owner spares itself the detour if the signal would move to
 * the history immediately, so a saga that never has a backlog needs no inbox.
 */
export function goesToInbox<Tx>(
  core: RunCore,
  inbox: Inbox<Tx>,
  sent: SentSignal,
  sender: Sender,
): boolean {
  // Nothing may overtake the messages that are there.
  if (core.function || !inbox.isEmpty) return true;
  if (!sender.ownersReadInboxes) return false;
  if (!sender.isOwner) return true;
  const [name] = signalNamed(sent.signal.name, core);
  if (readsOnce(core.definition)) return whyTooLate(core, name) !== undefined;
  // Every round would have to carry a key of the history.
  return sent.idempotencyKey !== undefined || !isAwaited(core, name);
}

/**
 * The message for a signal.
 * @param isStarting whether the same append starts the run
 * @throws {SagaError} `SAGA_NOT_POSSIBLE`, or whatever the signal's `check` throws
 */
export function messageFor<Tx>(
  core: RunCore,
  inbox: Inbox<Tx>,
  sent: SentSignal,
  isStarting: boolean,
): Draft {
  const { signal, start, idempotencyKey: key, requestId } = sent;
  const { id, definition, run, ending } = core;
  const [name, known] = signalNamed(signal.name, core);
  const isBehind = !inbox.isEmpty || core.unread().length > 0;
  const mayRestart = start?.reuseId === true;
  const isForNextRun = mayRestart && ending === undefined && mayPassOn(core);
  const refusal =
    (isForNextRun ? undefined : whyTooLate(core, name, inbox.has(name))) ??
    whyFull(core, inbox, name);
  if (refusal) throw new SagaError('SAGA_NOT_POSSIBLE', refusal, { id });
  const isChecked = !definition.isOutline;
  return {
    saga: definition.name,
    run,
    name,
    payload: isChecked ? checkedPayload(known, signal.payload) : signal.payload,
    ...(isChecked && { isChecked }),
    ...(key !== undefined && { key }),
    ...(requestId !== undefined && { requestId }),
    ...(mayRestart && { restart: isStarting && !isBehind ? {} : { input: start.input } }),
  };
}

function whyFull<Tx>(core: RunCore, inbox: Inbox<Tx>, name: string): string | undefined {
  const { cursor } = inbox;
  let count = inbox.unseen + inbox.posted.length;
  let length = inbox.total - cursor.total + inbox.postedLength;
  let limit: string | undefined;
  // The backlog of other names never blocks a signal that the saga is waiting for.
  if (cursor.count > 0 && (cursor.queues.has(name) || !isAwaited(core, name))) {
    count += cursor.count;
    length += cursor.length;
    const hasRoom = cursor.queues.has(name) || cursor.queues.size < MAX_UNREAD_NAMES;
    if (!hasRoom) limit = `signals of ${MAX_UNREAD_NAMES} names`;
  }
  if (count >= MAX_UNREAD) limit = `${MAX_UNREAD} signals`;
  if (length >= MAX_UNREAD_LENGTH) limit = `${MAX_UNREAD_LENGTH} characters`;
  return (
    limit &&
    `the signal '${name}' was rejected: saga '${core.id}' has a backlog of ${limit}; retry later`
  );
}
