/** Which operator actions a saga can take. The actions check these rules, and the page shows them. */
import { cancellation, isPivotInDoubt, type RunCore } from '../core/run-core.ts';
import { ACT } from './choreography/choreography.ts';

/** A method of `Sagas` that a saga would accept now. */
export type OperatorAction =
  | { readonly name: 'retry' | 'compensate' | 'cancel' | 'abandon' }
  | { readonly name: 'skip'; readonly step: string };

/** @param isRunnable whether a live worker has the saga's definition */
export function actionsOf(core: RunCore, isRunnable: boolean): readonly OperatorAction[] {
  if (core.ending !== undefined) return [];
  const actions: OperatorAction[] = [];
  const mayUndo = choreographyToCancel(core) === undefined;
  const isCompensable = core.whyNotCompensable() === undefined;

  if (isParked(core)) {
    if (!core.parkedAsWhole || isRunnable) actions.push({ name: 'retry' });
    for (const step of skippableSteps(core)) actions.push({ name: 'skip', step });
    if (mayUndo && isCompensable) actions.push({ name: 'compensate' });
  }
  // A pivot that is still queued is cancelled by failing it.
  const isCancellable = isCompensable || cancellation(core, '').type === 'failed';
  if (mayUndo && isCancellable && !isPivotInDoubt(core)) actions.push({ name: 'cancel' });
  if (!isRunnable || isParked(core) || waitsPastPivot(core)) actions.push({ name: 'abandon' });
  return actions;
}

export function isParked(core: RunCore): boolean {
  return core.next().some((action) => action.do === 'ask');
}

/** Whether a function or a child only waits, and can no longer be cancelled. */
export function waitsPastPivot(core: RunCore): boolean {
  const isWaiting = !core.ending && core.next().every((action) => action.do === 'wait');
  return (core.function ?? core.parent) !== undefined && core.isPastPivot && isWaiting;
}

/** Set for a service that has acted. Only its choreography knows the order of the compensations. */
export function choreographyToCancel(core: RunCore): string | undefined {
  const { id, definition, direction, steps } = core;
  const hasActed = direction === 'forward' && steps.get(ACT)?.status === 'ended';
  return hasActed ? definition.wholeOf?.(id) : undefined;
}

/** Whether skipping this step would end a function that has asked to continue as new. */
export function skipLosesRound(core: RunCore, step: string): boolean {
  const asked = core.next().find((action) => action.do === 'ask' && action.step === step);
  const isBetweenRounds = asked?.do === 'ask' && asked.node?.kind === 'again';
  return core.function !== undefined && isBetweenRounds && asked.error.signals === undefined;
}

/** The parked steps, and the failed operations whose error has parked a function. */
function skippableSteps(core: RunCore): readonly string[] {
  const parked = core.next().flatMap((action) => {
    const isStep = action.do === 'ask' && action.node !== undefined;
    return isStep && !skipLosesRound(core, action.step) ? [action.step] : [];
  });
  return [...new Set([...parked, ...(core.function?.failed ?? [])])];
}
