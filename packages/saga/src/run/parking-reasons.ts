/** What an operator is told when a saga's function breaks a rule of function-replay.ts: the cause and the remedy. */
import type { FunctionEnd, Operation } from '../core/history.ts';
import type { RunCore } from '../core/run-core.ts';

export const FOREIGN =
  'its function has awaited something other than its context, or has called the context from a step; move that into the run of a step';
export const CALLED_AFTER_END =
  'has called its context after its end, so that call was dropped; await every helper, and move what it awaits besides the context into the run of a step';
export const BUG = 'its function has a bug; deploy a fix and retry, or compensate the saga';
export const NOT_RETURNED =
  'its function has called ctx.continueAsNew, but has not returned the result';

export function competesWithReceive(receive: string, other: string): string {
  return `its function waits for the signal '${receive}' and for '${other}' at the same time, so the signal could be lost; await the receive alone, since signals wait in the inbox: use ctx.receive(name, { timeoutMs }) for a timeout, and ctx.receive([first, second]) for the first of several signals`;
}

/** The loser of a race looks like a helper whose `await` was forgotten, so its work is neither run nor dropped. */
export function goesOnAfter(wait: string): string {
  return `its function has returned while a helper waits for '${wait}' and would then go on; deploy code that awaits that helper, or that makes it stop, and retry`;
}

export function lacksUndo(child: string): string {
  return `the child '${child}' has completed, so the compensations of its steps will never run; deploy code that gives ctx.child a compensate, or null to keep the child's effects, and retry`;
}

/** The saga is not parked for this, because its helpers may simply have much to do. */
export function mayLoop({ id, definition }: RunCore, heldBy: readonly string[]): string {
  return `saga '${id}' (${definition.name}) has returned, but does not end while its helpers wait for '${heldBy.join("', '")}'; if one of them loops forever, deploy code that stops it`;
}

/**
 * @param end how the function has ended in the replay, if it has
 * @param asked what it has asked for in the place of `stored`
 */
export function mismatch(
  end: FunctionEnd | undefined,
  asked: Operation | undefined,
  stored: Operation | undefined,
): string {
  const ending = end?.type === 'threw' ? `throws '${end.error.message}'` : 'ends';
  const code = asked ? `asks for ${titleOf(asked)}` : end ? ending : 'waits';
  const history = stored ? titleOf(stored) : 'no such thing';
  return `its code no longer matches its history: the function ${code} where the history has ${history}; restore the code or guard the change with ctx.patched, and retry`;
}

function titleOf({ kind, step, saga, hasUndo }: Operation): string {
  return `the ${kind} '${step}'${saga ? ` of saga '${saga}'` : ''}${hasUndo ? ' with a compensation' : ''}`;
}
