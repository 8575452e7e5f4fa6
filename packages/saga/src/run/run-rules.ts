/**
 * The rules by which a *run*, one saga in a worker's memory, chooses its next move. active-run.ts acts on them.
 *
 * A run alternates between two things. It *decides*: it turns its *pending events*, which are callers' requests
 * and steps' outcomes, into an append to the saga's history. And it *offers* the due steps to the worker, which
 * starts them. Steps start only from a state that is durable and current, so deciding normally comes first.
 *
 *     moveAfterAppend, moveWithoutAppend       decide again, offer the steps, or leave memory?
 *     mayStepsOvertake                         offer the steps although signals are waiting?
 *     recoveryFrom, requestHandledElsewhere    how to go on after a failed read or append?
 *     YieldSchedule                            let other sagas run first?
 */
import type { Clock } from '@ds/clock';
import { isDenied } from '@ds/internal';
import type { JournalError } from '@ds/journal';
import type { SagaEvent } from '../core/history.ts';
import type { RunCore } from '../core/run-core.ts';
import { isTransient } from '../store/history-store.ts';
import { isConflict } from '../store/journal-errors.ts';
import type { ContextParts } from './function-context.ts';
import type { LoadedSaga } from './loaded-saga.ts';
import { mustDecideFirst } from './owner-transitions.ts';
import type { PendingEvent } from './run-contract.ts';

/** Signals may delay the due steps by this many decisions. One signal takes two: to store it, and to read it. */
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
    // Only signals may be overtaken. A cancellation withdraws the due steps. And a step whose outcome is
    // pending still looks due, and would be called a second time.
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
  // `unchecked` has the signals that a sender of an earlier release has written into the history.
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
  // The database may deny a permission for a while. A running saga waits for it to return, but a start
  // that has stored nothing yet fails, because its caller must be told.
  if (version === 0 && isDenied(error)) return 'stop';
  if (isConflict(error)) return 'reload';
  return isTransient(error) ? 'pause' : 'stop';
}

/**
 * A transaction's request has a *receipt*, a write in the same append which proves that it was handled.
 * Returns the request whose receipt has made the append conflict. Another worker may have handled that
 * request, so it must not be decided again.
 */
export function requestHandledElsewhere<Tx>(
  error: unknown,
  requests: readonly PendingEvent<Tx>[],
): PendingEvent<Tx> | undefined {
  const stream = isConflict(error) ? (error as JournalError).stream : undefined;
  return stream ? requests.find(({ receipt }) => receipt?.stream === stream) : undefined;
}

/** A function yields once it has made this many events, and has taken this long. */
const YIELD_EVENTS = 256;
const YIELD_MS = 20;

/** When a saga that never waits must yield to the event loop, so that it starves no other saga. */
export class YieldSchedule {
  readonly #clock: Clock;
  /** The history's version and the time at the last yield, or when the measurement began. */
  #last: { readonly version: number; readonly atMs: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Asked after each append. A saga yields after each round, and regularly within a function. */
  isDue(core: RunCore, events: readonly SagaEvent[], version: number): boolean {
    if (core.round > 1 && events.some(({ type }) => type === 'started')) return true;
    if (core.function === undefined) return false;

    const last = this.#last;
    if (version < (last?.version ?? 0) + YIELD_EVENTS) return false;
    const atMs = this.#clock.monotonic();
    if (last !== undefined && atMs < last.atMs + YIELD_MS) return false;

    // The first time only starts the measurement, so that a short saga never reads the clock here.
    this.#last = { version, atMs };
    return last !== undefined;
  }
}
