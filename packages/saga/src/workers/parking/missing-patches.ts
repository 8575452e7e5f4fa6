/**
 * Finds a worker for a saga whose history has a patch that its owner's code lacks, as during a canary.
 *
 * A worker announces its versions, but cannot announce its patches: it learns of a `ctx.patched` only when
 * its function gets there. So the workers try in turn. One whose replay meets an unknown patch has started
 * no step, and passes the saga to a live worker that has not tried yet. The history lists those that have,
 * so the search ends: the last of them parks the saga, and parked-sagas.ts resumes it after a deploy.
 */
import { NOTHING_INTERRUPTED, type SagaEvent } from '../../core/history.ts';
import { isYounger } from '../../core/parking.ts';
import type { RunCore } from '../../core/run-core.ts';
import { titleOf } from '../../definition/outline.ts';
import type { Worker } from '../execution/worker.ts';

/** Returns the event that makes another worker the owner, or undefined if none is left to try. */
export function passOn<Tx>({ ownership, runs }: Worker<Tx>, core: RunCore): SagaEvent | undefined {
  // A module reload can remove a patch while a step runs, which the next owner would repeat.
  if (runs.find(core.id)?.hasRunningStep) return undefined;

  const tried = [ownership.name, ...core.function!.workersWithoutPatch];
  const untried = ownership
    .openWorkersWith(titleOf(core.definition))
    .filter((name) => !tried.includes(name));
  if (untried.length === 0) return undefined;

  // The worker that started last most likely has the newest code.
  const by = untried.reduce((best, name) => (isYounger(name, best) ? name : best));
  return { type: 'resumed', atMs: NOTHING_INTERRUPTED, by, lacksPatch: true };
}
