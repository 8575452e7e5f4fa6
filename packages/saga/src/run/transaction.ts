/**
 * Runs a transaction step inside the commit of its record, so that both are atomic.
 *
 * The step is synchronous in an embedded store, and may be asynchronous on a remote database.
 */
import { isError, type RunningOperation, requireSync } from '@ds/internal';
import { recordable } from '../core/history.ts';
import { contextOf, resultFor } from '../core/internal-transitions.ts';
import { reportingMisuse } from '../core/misuse.ts';
import type { RunCore } from '../core/run-core.ts';
import type { Effect } from '../core/steps-and-compensation.ts';
import { detached } from './async-context.ts';

export interface Transacting<Tx> {
  /** Set if the user's function threw. */
  thrown: { readonly error: unknown } | undefined;
  readonly run: (tx: Tx) => void | Promise<void>;
}

/**
 * @param operation the attempt, if it is observed
 * @param keep stores the step's result in the same commit
 */
export function transacting<Tx>(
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
    // The commit that calls this may belong to another request.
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
  const now = (tx: Tx): void => {
    let result: unknown;
    try {
      result = checked(call(tx));
    } catch (error) {
      refuse(error);
    }
    keep(tx, result);
  };
  const inTime = async (tx: Tx): Promise<void> => {
    let result: unknown;
    try {
      result = checked(await call(tx));
    } catch (error) {
      refuse(error);
    }
    await Promise.all(keep(tx, result));
  };
  const transaction: Transacting<Tx> = { thrown: undefined, run: isAsynchronous ? inTime : now };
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
  if (code === '25P02') {
    return new Error('it went on after a query that failed; throw that error, or use a SAVEPOINT');
  }
  if (typeof code === 'string' && PERMANENT_SQLSTATE.test(code)) return error as Error;
  return isError(cause) ? faultOf(cause) : undefined;
}
