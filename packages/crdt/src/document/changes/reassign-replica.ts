/** Replays a replica's changes under a new id, after a replica id conflict. */
import type { EventId } from '../../text/update.ts';
import type { Commits } from '../history/commits.ts';
import { eventsOf, type Operation, REVERT, WRITE } from '../history/operation.ts';

/** Replays an operation, mapping its references with `translate`. Returns its new first event. */
export interface Replayer {
  replay(
    operation: Operation,
    translate: (event: number) => number | undefined,
  ): number | undefined;
}

/**
 * Replays the events of `replica` from `sequence` on into a new document. Commit boundaries are
 * preserved, because a revert may target only earlier commits.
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
    // An undo floor counts the events of the old id. Under the new one, it would let the other
    // replicas prune changes that can still be undone.
    if (operation.key === '' && operation.kind === WRITE) return;
    // The new id can revert only the events that were replayed under it.
    if (operation.kind === REVERT && !operation.ranges.every(({ start }) => made.has(start))) {
      return;
    }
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
