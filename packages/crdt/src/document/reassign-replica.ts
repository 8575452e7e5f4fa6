/**
 * Makes the changes of a copy again under a new id, after its old id was found to be used by
 * another copy.
 */
import type { EventId } from '../text/update.ts';
import type { Commits } from './commits.ts';
import { eventsOf, type Operation, REVERT } from './operation.ts';

/** Does an operation with the events that `here` makes of its own; returns its first event. */
export interface Replayer {
  replay(
    operation: Operation,
    translate: (event: number) => number | undefined,
  ): number | undefined;
}

/**
 * Repeats in a new copy what `replica` did in `old` from its event `sequence` on, commit by commit:
 * what is taken back has to be of an earlier one.
 */
export function replayUnderNewId(
  old: Commits,
  replacement: Commits,
  { replica, sequence }: EventId,
  transact: (act: (transaction: Replayer) => void) => void,
): void {
  const made = new Map<number, number>();
  const translate = (event: number): number | undefined => {
    const again = made.get(event);
    if (again !== undefined) return again;
    const found = replacement.graph.eventOf(
      old.graph.replicaOf(event),
      old.graph.sequenceOf(event),
    );
    return found < 0 ? undefined : found;
  };
  const replay = (transaction: Replayer, operation: Operation): void => {
    // Only what was made again can be taken back under the new id.
    if (operation.kind === REVERT && !operation.ranges.every(({ start }) => made.has(start)))
      return;
    const first = transaction.replay(operation, translate);
    for (let nth = 0; first !== undefined && nth < eventsOf(operation); nth += 1) {
      made.set(operation.event + nth, first + nth);
    }
  };
  for (let index = 0; index < old.length; index += 1) {
    const start = old.startOf(index);
    if (old.graph.replicaOf(start) !== replica || old.graph.sequenceOf(start) < sequence) continue;
    transact((transaction) => {
      for (const operation of old.operationsOf(index)) replay(transaction, operation);
    });
  }
}
