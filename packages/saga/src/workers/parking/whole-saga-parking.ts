/**
 * Parks the sagas that a worker's code cannot run. Such a saga is parked as a whole, and not at a step,
 * by the event `stranded`. parked-sagas.ts resumes it after a deploy.
 *
 * The rule: a worker parks only a saga that no other worker may still run.
 */
import type { SagaEvent } from '../../core/history.ts';
import type { RunCore } from '../../core/run-core.ts';
import { titleOf } from '../../definition/outline.ts';
import type { Definition } from '../../definition/steps.ts';
import { CALLED_AFTER_END, FOREIGN } from '../../run/parking-reasons.ts';
import { canRun, type Worker } from '../execution/worker.ts';

/** Whether no worker has the definition, and none that had it may only be restarting. */
export function isCodeLost<Tx>(
  worker: Worker<Tx>,
  definition: Pick<Definition, 'name' | 'version'>,
): boolean {
  if (canRun(worker, definition)) return false;
  // An embedded store has no other workers.
  return worker.ownership.isCodeLongGone?.(titleOf(definition)) ?? true;
}

/** Returns the event that parks a due saga whose version no worker has, or else none. */
export function parkingForMissingCode<Tx>(worker: Worker<Tx>, core: RunCore): SagaEvent[] {
  const { id, definition, owner, ending, parkedAsWhole } = core;
  const { name, version, isOutline } = definition;
  if (!isOutline || ending || parkedAsWhole || !isCodeLost(worker, definition)) return [];
  // The saga belongs to another service that shares the journal.
  if (worker.isShared && !worker.definitions.hasName(name)) return [];
  // Its owner may only be restarting, or may have just joined with the code.
  if (!worker.ownership.isLongGone(owner) || worker.ownership.isUnheardOf?.(owner)) return [];
  return [{ type: 'stranded', reason: worker.definitions.unknown(name, version, id).message }];
}

/**
 * A function has called its context outside a turn. That parks the saga, if this worker still runs that
 * round of it. If the round is over, the call's work is lost, and can only be reported.
 */
export function onStrayCall<Tx>(worker: Worker<Tx>, faulty: RunCore): void {
  const { runs, ownership, histories } = worker;
  if (runs.isClosing) return;
  const { id, keyRound, definition } = faulty;
  const produce = (core: RunCore): SagaEvent[] => {
    if (core.ending || core.keyRound !== keyRound) {
      histories.alerts.report(definition.name, id, CALLED_AFTER_END);
      return [];
    }
    const mayPark = core.owner === ownership.name && !core.parkedAsWhole;
    return mayPark ? [{ type: 'stranded', reason: FOREIGN }] : [];
  };
  runs.append(id, produce).catch(histories.recordError);
}
