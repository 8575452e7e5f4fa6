/**
 * The identity of a *run*: one saga from its start to its end.
 *
 * A saga's id is only a name, which `reuseId` or retention can pass on to another run. A run is
 * identified by the round in which it was started. Rounds begin again at 1 once a history has
 * expired, so the identity also has the time of that start. `continueAsNew` stays within the run.
 */
import type { SagaEvent } from './history.ts';

/** `ROUND@TIME`, or {@link UNKNOWN_RUN}. */
export type RunId = string;

/** A run that a worker before 0.7.0 has continued as new, which does not record the identity. */
export const UNKNOWN_RUN: RunId = '0';

type Started = Extract<SagaEvent, { readonly type: 'started' }>;

/** Printing a time is slow, and under load many sagas start in the same millisecond. */
let last = { round: 0, atMs: 0, run: '0@0' };

/** The run that a `started` event begins or continues. */
export function runOf({ round = 1, atMs, firstInput, run }: Started): RunId {
  if (firstInput !== undefined) return run ?? UNKNOWN_RUN;
  // `replay` takes histories from its caller, whose fields may be of any type.
  if (typeof round !== 'number' || typeof atMs !== 'number') return UNKNOWN_RUN;
  if (round !== last.round || atMs !== last.atMs) last = { round, atMs, run: `${round}@${atMs}` };
  return last.run;
}
