/**
 * Decides which calls an append records as *queued*. A call is one attempt of a step, of a transaction
 * or of a compensation.
 *
 * No event says that a call has begun, so a call that the history shows as due may be running. Such a
 * call binds its saga to the owner, and loses an attempt if the owner crashes. Neither is right for a
 * call that is only waiting. The event `queued` says that the owner starts none of the named calls before
 * it appends `admitted`. Until then another worker may take the saga, if `hasNoRunningStep`.
 *
 * The rule: a call that does not start right after the append that makes it due is queued in that append
 * (batch.ts). A saga needs one of its worker's `maxRunning` *slots* to start a call, and a worker without a
 * free slot is *full*.
 *
 *     who appends                              what it queues
 *     the owner, which has a slot              a few later retries, for which it may have none
 *     the owner, which is full or closing      every call
 *     another process                          steps and their compensations, but no transactions
 *     the only worker of an embedded store     steps, if it is full or closing
 *
 * Invariant: a queued call is not running. So an append never queues a call that was already due before
 * it, unless the history proves that this call is not running.
 */
import { isStuck } from '../core/failure-policy.ts';
import type { SagaEvent } from '../core/history.ts';
import type { RunCore } from '../core/run-core.ts';
import type { Action, Effect } from '../core/steps-and-compensation.ts';

/** The process that appends. */
export interface Appender {
  readonly isOwn: boolean;
  /** Whether other workers may share the journal. */
  readonly isShared: boolean;
}

/** The state of a saga before the events of an append. */
export interface Before {
  /** What was due, or was waiting for a retry, a signal or an operator. */
  readonly actions: readonly Action[];
  readonly queued: readonly string[];
  /** A takeover leaves this map as it was, and gives the core a new one. */
  readonly throttled: RunCore['throttled'];
}

export function isCall(action: Action): action is Action & Effect {
  return action.do === 'run' || action.do === 'compensate';
}

/** The calls for which `queued` is worth the append of `admitted` that it costs later. */
export function queueableCalls(
  actions: readonly Action[],
  { throttled }: Pick<RunCore, 'throttled'>,
  { isOwn, isShared }: Appender,
): readonly Effect[] {
  const calls = actions.filter(
    (each): each is Action & Effect => isCall(each) && !throttled?.has(each.step),
  );
  if (isOwn && isShared) return calls;

  // A crash rolls a transaction back, so only a full owner has a reason to queue one. Another process
  // does not know whether the owner is full, and leaves that to the owner (`ActiveRun.handOver`).
  const plain = calls.filter(({ node }) => node.kind === 'step');
  // An embedded store has no other worker, and queues only to spare a step's attempts and compensation.
  return isOwn ? plain.filter((call) => call.do === 'run') : plain;
}

/**
 * The steps that an append must not queue, because a call of them may be running.
 * @param mayOwnerLive false only if the saga's owner is known to be dead
 */
export function possiblyRunning(
  before: Before,
  events: readonly SagaEvent[],
  mayOwnerLive: boolean,
): ReadonlySet<string> {
  // A start has no earlier calls, and a takeover has counted the earlier ones as interrupted.
  if (events.some(({ type }) => type === 'started' || type === 'resumed')) return new Set();

  const steps = new Set(before.actions.filter(isCall).map(({ step }) => step));
  for (const step of before.queued) steps.delete(step);
  for (const event of events) {
    // Only the owner decides on a retry, and only once the failed call has ended.
    if ('verdict' in event && event.verdict === 'retry') steps.delete(event.step);
  }

  // A *stuck* step has ignored its timeout, and has parked the saga. It runs for as long as its owner
  // lives, so an operator's retry must not let another worker call it a second time.
  if (mayOwnerLive) for (const { step } of before.actions.filter(isStuck)) steps.add(step);
  return steps;
}

/** Whether the history proves that none of the saga's code is running, so that the saga may move. */
export function hasNoRunningStep(core: RunCore): boolean {
  return core.next().every((action) => {
    if (!isCall(action)) return action.do === 'wait';
    return core.queued.has(action.step) && !mayOvertakeStuckStep(core, action);
  });
}

/**
 * A step that ignores its timeout is recorded as failed while it still runs. Only its owner knows whether
 * it has ended since, and holds its compensation back until then, unless the saga was cancelled
 * (step-calls.ts). Another worker would compensate the step before it has had its effect.
 */
function mayOvertakeStuckStep(core: RunCore, { do: what, step, attempts }: Effect): boolean {
  if (what !== 'compensate' || attempts > 0 || core.cause?.name === 'Cancelled') return false;
  return core.steps.get(step)?.status === 'failed';
}
