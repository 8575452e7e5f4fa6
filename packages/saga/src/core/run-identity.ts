/**
 * The identity of a *run*: one saga from its start to its end.
 *
 * A saga's id is only a name, which `reuseId` or retention can pass on to another run. Handles and
 * signals must not confuse two such runs, and services must not see the same idempotency key from both.
 * So a `started` event determines two values:
 *
 * - The *key round* is the number in a round's idempotency keys. A run takes it from the clock
 *   (`freshKeyRound`). A `started` event without one has the number of its round.
 * - The *run id* is the key round and the time of the run's first `started`. The time sets apart two
 *   runs with the key round 1. `continueAsNew` stays within the run, and so copies the run id.
 *
 * The stored field `round` holds the key round (store/history-records.ts). A later round without a copy of
 * the run id has `UNKNOWN_RUN`.
 */
import type { SagaEvent } from './history.ts';

/** `KEY_ROUND@TIME`, or {@link UNKNOWN_RUN}. */
export type RunId = string;

/** A run whose current round does not record its identity. */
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
 * @param last the number of the last round of the run that it replaces
 */
export function freshKeyRound(atMs: number, last = 0): number {
  // The modulus keeps the product a safe integer, whatever the clock says.
  return Math.max(last + 1, ((Math.abs(atMs) % 2 ** 43) + 1) * 1_000);
}
