/**
 * Runs a function in a transaction, for every engine.
 *
 * The function is synchronous, and its writes are committed in the same step. No other write can
 * come between its reads and its commit, so transactions are serializable without locks or retries.
 * A function that awaits would break that, a write through the store would survive a rollback, and a
 * read through the store would miss the transaction's writes, so all three are rejected.
 */
import { argument, callable } from '@ds/internal';
import { asDeletion } from '../engine/deletion.ts';
import type { StoreState } from '../engine/store-state.ts';
import type { WriteQueue } from '../engine/write-queue.ts';
import { StorageError } from '../errors.ts';
import type { Batch, Reader, WriteOptions } from '../key-value-store.ts';
import { isDurable } from '../validate.ts';
import type { EngineTransaction } from './engine-transaction.ts';

/** What an engine contributes to its transactions. */
export interface TransactionHost<Tx> {
  readonly state: StoreState;
  readonly writes: WriteQueue;
  /** Creates a transaction on the store's current state. */
  begin(): Tx;
}

/** Runs `work` in its turn among the store's writes, and commits unless it throws. */
export async function transact<T, Tx extends EngineTransaction<Reader>>(
  { state, writes, begin }: TransactionHost<Tx>,
  work: (transaction: Tx) => T,
  options: WriteOptions | undefined,
): Promise<T> {
  checkWork(work);
  isDurable(options);
  state.checkWritable();

  let result!: T;
  const prepare = (): Batch => {
    state.checkWritable();
    const transaction = begin();
    try {
      result = state.refusingOtherCalls(() => synchronous(work(transaction)));
    } finally {
      transaction.end();
    }

    // The function may have closed the store.
    state.checkWritable();
    return options?.useReserve ? asDeletion(transaction.operations) : transaction.operations;
  };
  await writes.writeInTurn(prepare, options);
  return result;
}

/**
 * Rejects an `async` function before it runs, because nothing could stop what it does after its
 * first `await`. Call it wherever the user's function is wrapped in another.
 */
export function checkWork(work: unknown): void {
  argument('transact: the work', work, callable);
  if (Object.prototype.toString.call(work) === '[object AsyncFunction]') throw asynchronousError();
}

function synchronous<T>(result: T): T {
  if (typeof (result as PromiseLike<unknown> | undefined)?.then !== 'function') return result;
  // The promise fails at its next use of the transaction, for the reason that is reported here.
  Promise.resolve(result).catch(() => {});
  throw asynchronousError();
}

function asynchronousError(): StorageError {
  const message =
    'transact: the function must be synchronous and return no promise, so nothing was written; ' +
    'await before or after transact';
  return new StorageError('STORAGE_INVALID_ARGUMENT', message);
}
