/**
 * Runs a *transaction step*, whose function writes to the database that also holds the saga's history. The
 * function runs inside the append of the step's own event, so its writes and that event commit together, or not
 * at all. The step therefore takes effect exactly once, even if two workers both believe that they own the saga.
 *
 * The function is synchronous in an embedded store, and may be asynchronous on a remote database.
 *
 * The event must be built before the function runs, so it cannot hold the function's result. It is marked as
 * `kept` instead, and the result is stored in the saga's *index* (store/run-index.ts), in the same commit.
 */
import { isError, type RunningOperation, requireSync } from '@ds/internal';
import { startAttempt } from '../core/diagnostics.ts';
import { recordable, type SagaEvent } from '../core/history.ts';
import { indexStateOf } from '../core/index-entry.ts';
import { contextOf, resultFor } from '../core/internal-transitions.ts';
import { reportingMisuse } from '../core/misuse.ts';
import type { RunCore } from '../core/run-core.ts';
import type { Effect } from '../core/steps-and-compensation.ts';
import { detached } from './async-context.ts';
import type { LoadedSaga } from './loaded-saga.ts';
import type { RunDependencies } from './run-contract.ts';

export type TransactionOutcome =
  | { readonly type: 'committed' }
  /**
   * The attempt has failed. `isCoreAhead`: the function has returned, and the database has refused the commit.
   * The saga's state in memory then has the step's success, and must be read again.
   */
  | { readonly type: 'failed'; readonly error: unknown; readonly isCoreAhead: boolean }
  /** The append has failed through no fault of the step. Only the history tells whether it was stored. */
  | { readonly type: 'unknown'; readonly error: unknown };

/** Runs a transaction step or its compensation, as an append of its own. */
export async function runTransaction<Tx>(
  saga: LoadedSaga<Tx>,
  action: Effect,
  { histories, index, graceOver }: Pick<RunDependencies<Tx>, 'histories' | 'index' | 'graceOver'>,
): Promise<TransactionOutcome> {
  const { id, core } = saga;
  const { step } = action;
  const isForward = action.do === 'run';
  const outcome = { type: isForward ? 'ended' : 'compensated', step } as const;
  // A result is stored under its step's name. But a saga's function may invent new names in every round,
  // and the results of old rounds would pile up. So it numbers them, and each round overwrites the last.
  const keptAs = core.function && `#${core.function.effects.get(step)!.ordinal}`;
  const event: SagaEvent = isForward
    ? { type: 'ended', step, kept: true, ...(keptAs && { keptAs }) }
    : outcome;

  // Runs in the commit, after the function. It applies the outcome, which gives the saga's new index entry.
  let { indexState } = saga;
  const keep = (tx: Tx, result: unknown): (void | Promise<void>)[] => {
    core.apply(result === undefined ? outcome : { ...outcome, result });
    indexState = indexStateOf(core);
    const moved = index.move(tx, id, saga.indexState, indexState);
    // Even a missing result is stored in a later round, or a replay would find that of an earlier one.
    const isKept = isForward && (result !== undefined || core.round > 1);
    return isKept ? [moved, index.keepResult(tx, id, keptAs ?? step, result)] : [moved];
  };

  // Reports the attempt to diagnostics. It lasts until the commit, which can still fail it.
  const operation = startAttempt(core, action);
  const transaction = transacting(core, action, index.isAsynchronous === true, operation, keep);
  const begin = (tx: Tx): void | Promise<void> => {
    // The append may have waited for its turn until the worker has closed.
    graceOver.throwIfAborted();
    return transaction.run(tx);
  };
  // `once`: a silent repetition would call the function again. On a remote database, the signal also ends
  // the wait for a connection.
  const options = { with: begin, once: true, signal: index.isAsynchronous ? graceOver : undefined };

  try {
    saga.version = await histories.append(id, saga.version, [event], options);
  } catch (error) {
    const { thrown } = transaction;
    operation?.fail(thrown ? thrown.error : error);
    if (thrown) return { type: 'failed', error: thrown.error, isCoreAhead: false };
    const fault = faultOf(error);
    return fault ? { type: 'failed', error: fault, isCoreAhead: true } : { type: 'unknown', error };
  }
  saga.indexState = indexState;
  operation?.end();
  return { type: 'committed' };
}

interface Transacting<Tx> {
  /** Set if the user's function threw. */
  thrown: { readonly error: unknown } | undefined;
  readonly run: (tx: Tx) => void | Promise<void>;
}

/**
 * Wraps the user's function for the journal, and remembers whether an error came from that function.
 * @param operation the attempt, if diagnostics observe it
 * @param keep stores the step's result in the same commit
 */
function transacting<Tx>(
  core: RunCore,
  action: Effect,
  isAsynchronous: boolean,
  operation: RunningOperation | undefined,
  keep: (tx: Tx, result: unknown) => readonly (void | Promise<void>)[],
): Transacting<Tx> {
  const { do: what, node, scope } = action;
  const isForward = what === 'run';
  const call = (tx: Tx): unknown => {
    const outcome = !isForward && { result: resultFor(core, action) };
    const context = { tx, ...contextOf(core, scope), ...outcome };
    const work = (): unknown => (isForward ? node.run : node.compensate!)(context as never);
    // Sagas share commits, so the journal may call this in the async context of an unrelated request.
    return detached(operation ? () => operation.run(work) : work);
  };
  const checked = reportingMisuse((value: unknown): unknown => {
    if (!isAsynchronous) requireSync('a transaction', value, 'await in a step before it');
    return isForward ? recordable('what it returned', value) : undefined;
  });
  const refuse = (error: unknown): never => {
    transaction.thrown = { error };
    throw error;
  };
  const runSync = (tx: Tx): void => {
    let result: unknown;
    try {
      result = checked(call(tx));
    } catch (error) {
      refuse(error);
    }
    keep(tx, result);
  };
  const runAsync = async (tx: Tx): Promise<void> => {
    let result: unknown;
    try {
      result = checked(await call(tx));
    } catch (error) {
      refuse(error);
    }
    await Promise.all(keep(tx, result));
  };
  const transaction: Transacting<Tx> = {
    thrown: undefined,
    run: isAsynchronous ? runAsync : runSync,
  };
  return transaction;
}

/** SQLSTATE classes that a retry cannot fix, such as a constraint violation or an invalid query. */
const PERMANENT_SQLSTATE = /^(2[1-8]|4[24]|P0)[0-9A-Z]{3}$/;

/**
 * Returns the permanent error of a transaction that ran but failed to commit, or `undefined` if a
 * retry may succeed.
 */
export function faultOf(error: unknown): Error | undefined {
  if (error instanceof TypeError || error instanceof RangeError) return error;
  const { code, cause } = error as { readonly code?: unknown; readonly cause?: unknown };
  // PostgreSQL rejects all statements after one has failed, so the function must have caught that error.
  if (code === '25P02') {
    return new Error('it went on after a query that failed; throw that error, or use a SAVEPOINT');
  }
  if (typeof code === 'string' && PERMANENT_SQLSTATE.test(code)) return error as Error;
  return isError(cause) ? faultOf(cause) : undefined;
}
