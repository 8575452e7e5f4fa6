/**
 * What a saga in memory must read before it can *decide*, which is to choose the events of its next append
 * (active-run.ts). For most decisions, that is nothing. Otherwise it is one or more of these:
 *
 * - The saga's *inbox*, the stream that holds its signals, if that may have messages which are not known yet.
 * - Whatever the pending requests want to look up in the journal, by their `prepare`.
 * - A replay of the saga's function, which supplies the code and the options of the recorded steps.
 */
import { hasInbox } from '../core/signal-rules.ts';
import { isEndless } from '../definition/steps.ts';
import type { Inbox } from '../store/inbox.ts';
import { FunctionReplay } from './function-replay.ts';
import type { LoadedSaga } from './loaded-saga.ts';
import { mayRunFunction } from './owner-transitions.ts';
import type { PendingEvent, RunDependencies } from './run-contract.ts';

/**
 * The reads that can share the round trip of a saga's history, where processes share the journal. The inbox
 * may then be a moment older than the history. That is safe, because a change of it expects its cursor's version.
 */
export async function readBesideHistory<Tx>(
  { view }: LoadedSaga<Tx>,
  pending: () => readonly PendingEvent<Tx>[],
  { clientView }: RunDependencies<Tx>['ownership'],
): Promise<void> {
  // The request for which the saga is loaded arrives later in this tick.
  await undefined;
  const needsInbox = pending().some(({ readsInbox }) => readsInbox);
  // A client must know which worker to notify.
  await Promise.all([needsInbox && view.read(true), clientView?.refresh()]);
}

/** Starts the reads, and returns their promise. Returns undefined if there is nothing to wait for. */
export function readForDecision<Tx>(
  saga: LoadedSaga<Tx>,
  requests: readonly PendingEvent<Tx>[],
  { isShared, context }: Pick<RunDependencies<Tx>, 'isShared' | 'context'>,
): Promise<unknown> | undefined {
  const reading = readInbox(saga, requests, isShared);
  saga.view.isReadAhead = false;
  if (!mayNeedReplay(saga)) return reading;
  const replay = FunctionReplay.of(saga.core, context);
  return replay.isCurrent() ? reading : Promise.all([reading, replay.catchUp()]);
}

/**
 * The outcome of a step is judged by that step's retry policy. A history does not store policies, so
 * after a read, the owner must run the saga's function again to learn them.
 */
function mayNeedReplay<Tx>({ wasRead, isOwn, core }: LoadedSaga<Tx>): boolean {
  const isRunning = !core.ending && !core.parkedAsWhole;
  return wasRead && isOwn && isRunning && mayRunFunction(core, []);
}

/** Brings the view of the inbox up to date if necessary, and lets the requests make their own reads. */
function readInbox<Tx>(
  saga: LoadedSaga<Tx>,
  requests: readonly PendingEvent<Tx>[],
  isShared: boolean,
): Promise<unknown> | undefined {
  // Whether a request, such as a signal, needs the inbox for its own decision.
  const isRequested = requests.some(({ readsInbox }) => readsInbox);
  if (mustReadInbox(saga, isRequested, isShared)) {
    return saga.view
      .read()
      .then((inbox) => checkIdIsUnused(saga, inbox))
      .then((inbox) => prepareRequests(saga, requests, inbox));
  }
  return isRequested ? prepareRequests(saga, requests, saga.view.inbox!) : undefined;
}

function mustReadInbox<Tx>(saga: LoadedSaga<Tx>, isRequested: boolean, isShared: boolean): boolean {
  const { view, wasRead, core } = saga;
  // This worker has been notified of a message.
  if (view.isBehind) return true;
  // The inbox has been read before. A request needs it as it is now, and the notification of another
  // process's message may still be on its way.
  if (view.inbox) return isRequested && isShared && !view.isReadAhead;
  if (isRequested) return true;

  // A saga that was loaded from its history may have got messages while it was not in memory.
  if (wasRead) return hasInbox(core.definition);
  // A new saga has none, unless it is a builder's with `continueAsNew`. That inherits the unread messages
  // that an earlier release has kept for the next start under its id.
  return isEndless(core.definition.steps);
}

/**
 * A start assumes that its id is unused, and normally lets its append conflict if it is not. But an id whose
 * inbox has messages is rarely unused, and a read is cheaper than that append. Rejects with the conflict.
 */
async function checkIdIsUnused<Tx>(saga: LoadedSaga<Tx>, inbox: Inbox<Tx>): Promise<Inbox<Tx>> {
  if (saga.version === 0 && inbox.head > 0) await saga.checkVersion();
  return inbox;
}

function prepareRequests<Tx>(
  { core }: LoadedSaga<Tx>,
  requests: readonly PendingEvent<Tx>[],
  inbox: Inbox<Tx>,
): Promise<unknown> | undefined {
  const reads = requests.flatMap(({ prepare }) => prepare?.(core, inbox) ?? []);
  return reads.length > 0 ? Promise.all(reads) : undefined;
}
