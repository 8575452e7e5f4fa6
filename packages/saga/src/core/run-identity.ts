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
export function runOf(started: Started): RunId {
  const { atMs, firstInput, run, keyRound: round = started.round ?? 1 } = started;
  // Only the `started` event of `continueAsNew` has `firstInput`.
  if (firstInput !== undefined) return run ?? UNKNOWN_RUN;
  // `replay` takes histories from its caller, whose fields may be of any type.
  if (typeof round !== 'number' || typeof atMs !== 'number') return UNKNOWN_RUN;
  if (round !== last.round || atMs !== last.atMs) last = { round, atMs, run: `${round}@${atMs}` };
  return last.run;
}

/**
 * The number for the idempotency keys of a run's first round, if no earlier run under its id may
 * have had the same keys. The history of those runs may have expired, so it comes from the time, with
 * room for 1,000 rounds in each millisecond.
 *
 * It is stored in place of the round's number, from which releases before 0.8.0 compute the keys. So
 * a run has the same keys in every worker.
 * @param last the number of the last round of the run that it replaces
 */
export function freshKeyRound(atMs: number, last = 0): number {
  // The modulus keeps the product a safe integer, whatever the clock says.
  return Math.max(last + 1, ((Math.abs(atMs) % 2 ** 43) + 1) * 1_000);
}
