/** The decisions of a run, one function each. active-run.ts acts on them. */
import { isDenied } from '@ds/internal';
import type { JournalError } from '@ds/journal';
import { isTransient } from '../store/history-store.ts';
import { isConflict } from '../store/journal-errors.ts';
import type { ContextParts } from './function-context.ts';
import type { LoadedSaga } from './loaded-saga.ts';
import { mustDecideFirst } from './owner-transitions.ts';
import type { PendingEvent } from './run-contract.ts';

/** Signals of this process may delay the due steps by this many decisions. One alone takes two. */
const MAX_DECISIONS_BEFORE_STEPS = 3;

/**
 * Whether the due steps start ahead of the signals that are waiting for a decision. Without this rule,
 * a steady stream of signals would keep the run deciding, and no step would ever start.
 * @param decisions how many the run has made since it last offered its due steps
 */
export function mayStepsOvertake<Tx>(
  saga: LoadedSaga<Tx>,
  pending: readonly PendingEvent<Tx>[],
  decisions: number,
  context: ContextParts,
): boolean {
  if (pending.length > 0) {
    if (decisions < MAX_DECISIONS_BEFORE_STEPS) return false;
    // Any other pending event may withdraw a due step, or be the result of one that looks unstarted.
    if (!pending.every(({ mayWait }) => mayWait)) return false;
  } else if (!saga.view.isBehind) {
    // No signal is waiting in the inbox either.
    return false;
  }
  return mayStartSteps(saga, context);
}

/** What an idle run does next. */
export type Move = 'decide-again' | 'offer-steps' | 'unload';

/** What a run does after an append. It decides again unless it is certain to find nothing to append. */
export function moveAfterAppend<Tx>(
  saga: LoadedSaga<Tx>,
  hasPending: boolean,
  context: ContextParts,
): Move {
  const { core, view } = saga;
  const hasSignals = view.inbox?.isEmpty === false || core.signals.unchecked.length > 0;
  if (hasSignals || hasNews(saga, hasPending)) return 'decide-again';
  if (core.ending !== undefined) return 'unload';

  // Any other action may be due for a transition, such as a wait that has ended during the append.
  const areOnlyStepsDue = core.next().every((action) => action.do === 'run');
  return areOnlyStepsDue && mayStartSteps(saga, context) ? 'offer-steps' : 'decide-again';
}

function mayStartSteps<Tx>(saga: LoadedSaga<Tx>, context: ContextParts): boolean {
  // The due steps of an outdated history may have been cancelled.
  if (saga.freshness.mustReload(false)) return false;
  return isRunningHere(saga) && !mustDecideFirst(saga.core, context);
}

/** What a run does once a decision has found nothing to append. */
export function moveWithoutAppend<Tx>(saga: LoadedSaga<Tx>, hasPending: boolean): Move {
  if (hasNews(saga, hasPending)) return 'decide-again';
  return isRunningHere(saga) ? 'offer-steps' : 'unload';
}

/** Whether an event, a message or another worker's append has arrived since the decision began. */
function hasNews<Tx>({ view, freshness }: LoadedSaga<Tx>, hasPending: boolean): boolean {
  return hasPending || view.isBehind || freshness.mustReload(false);
}

function isRunningHere<Tx>({ isOwn, core }: LoadedSaga<Tx>): boolean {
  return isOwn && core.ending === undefined;
}

/**
 * What a run does after a failed read or append. Its core may have events that were not stored, so it
 * can only continue from a new read of the history.
 * @param version that of the history before the failure
 */
export function recoveryFrom(error: unknown, version: number): 'reload' | 'pause' | 'stop' {
  // A running saga waits for a missing permission to return, but the caller of a start must be told.
  if (version === 0 && isDenied(error)) return 'stop';
  if (isConflict(error)) return 'reload';
  return isTransient(error) ? 'pause' : 'stop';
}

/**
 * The request whose receipt has made an append conflict. Another worker may have handled that request,
 * so it must not be decided again.
 */
export function requestHandledElsewhere<Tx>(
  error: unknown,
  requests: readonly PendingEvent<Tx>[],
): PendingEvent<Tx> | undefined {
  const stream = isConflict(error) ? (error as JournalError).stream : undefined;
  return stream ? requests.find(({ receipt }) => receipt?.stream === stream) : undefined;
}
