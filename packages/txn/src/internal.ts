/**
 * For a store whose replicas decide transactions themselves, as those of `@ds/cluster` do. It
 * implements an {@link Attempt}, and gets the `tx` object, the retry loop, timeouts and diagnostics.
 */
import type { Backend } from './attempt.ts';
import { settingsOf } from './options.ts';
import { Runner } from './retry-loop.ts';
import type {
  CommonOptions,
  DistributedTransaction,
  Encoding,
  RunOptions,
} from './transactions.ts';

export type {
  Attempt,
  AttemptContext,
  Backend,
  Expiring,
  IndexRequest,
  IndexRow,
  JournalAppend,
  Row,
  Scan,
  Value,
} from './attempt.ts';

/** The transactions of one backend and encoding. */
export interface BackendTransactions<E extends Encoding> {
  run<T>(
    body: (tx: DistributedTransaction<E>) => T | PromiseLike<T>,
    options?: RunOptions,
  ): Promise<T>;
  close(): Promise<void>;
}

/** Runs transactions on `backend`. The caller has validated `options`. */
export function runOnBackend<E extends Encoding>(
  backend: Backend,
  options: CommonOptions<E>,
): BackendTransactions<E> {
  return new Runner(settingsOf(options), backend);
}
