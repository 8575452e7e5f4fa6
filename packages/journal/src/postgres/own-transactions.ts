/**
 * Transactions that run none of the user's code: removals, checkpoints, and appends whose `with` is
 * known as SQL. They do not wait in line behind the user's callbacks (pool-semaphore.ts).
 *
 * If those hold all permits, such a transaction borrows the pool's spare connection, which reads and
 * heartbeats need too. So it must be brief there. If a statement is slow, as on a locked table or for
 * a large removal, the transaction is rolled back and repeated with the next permit.
 */
import { SQLSTATE, sqlstateOf } from '@ds/internal/postgres';
import { CallerError, type PostgresClient, RolledBack, transact } from './client.ts';
import type { Database } from './connection.ts';
import { holding, type PoolSemaphore } from './pool-semaphore.ts';

const MAX_SPARE_STATEMENT_MS = 500;
const TOO_SLOW = Symbol('too slow');

/** @param withPermit does the same as a transaction of `run`, perhaps in fewer round trips */
export async function transactOwn<Client extends PostgresClient, T>(
  database: Database<Client>,
  semaphore: PoolSemaphore,
  run: (client: Client) => Promise<T>,
  withPermit: () => Promise<T> = () => transact(database, run),
): Promise<T> {
  const briefly = async (client: Client): Promise<T | typeof TOO_SLOW> => {
    try {
      await client.query(`SET LOCAL statement_timeout = ${MAX_SPARE_STATEMENT_MS}`);
      return await run(client);
    } catch (error) {
      const cause = error instanceof CallerError ? error.error : error;
      throw sqlstateOf(cause) === SQLSTATE.queryCanceled ? new RolledBack(TOO_SLOW) : error;
    }
  };

  const result = await holding<T | typeof TOO_SLOW>(
    semaphore.acquireOrBorrow(database.timeoutMs),
    ({ isSpare }) => (isSpare ? transact(database, briefly) : withPermit()),
  );
  return result === TOO_SLOW
    ? holding(semaphore.acquireNext(database.timeoutMs), withPermit)
    : result;
}
