/** Opens a pool, a journal and a broker together, and closes them together. */

import { anything, checkOptions, type Fields, name, type ShutdownOptions } from '@ds/internal';
import {
  openPostgresJournal,
  type PostgresClient,
  type PostgresJournalOptions,
  type PostgresPool,
} from '@ds/journal/postgres';
import type { WithTypedView } from '@ds/storage';
import { type Broker, type BrokerOptions, openOwning } from './broker.ts';
import { openPool } from './own-pool.ts';

/** Requires either `connectionString` or `pool`. */
export interface PostgresBrokerOptions<Client extends PostgresClient = PostgresClient>
  extends Omit<BrokerOptions<Client>, 'journal'>,
    Pick<PostgresJournalOptions, 'onHistoryLost'> {
  /** A `postgres://` URL. The broker opens a pool of `pg`, and ends it when it closes. */
  readonly connectionString?: string | undefined;
  /** A `pg` Pool of at least 3 connections. It stays open when the broker closes. */
  readonly pool?: PostgresPool<Client> | undefined;
  /** The schema of the journal's tables, which are created if missing. @default 'journal' */
  readonly schema?: string | undefined;
}

/** `openPostgresJournal` and `openBroker` validate the options that are passed on. */
const FIELDS: Fields<PostgresBrokerOptions> = {
  connectionString: name,
  pool: anything,
  schema: anything,
  store: anything,
  onHistoryLost: anything,
  timeoutMs: anything,
  clock: anything,
  random: anything,
};

/**
 * Opens a broker on the journal in a PostgreSQL schema. Any number of processes may share it. It
 * requires the `pg` package. Closing the broker closes the journal too. If a failover or restore
 * loses records that this broker has seen, `onHistoryLost` is called once (by default it logs a
 * warning), and the workers stop with `JOURNAL_CORRUPT`; open a new broker.
 *
 * @example
 * ```ts
 * const broker = await openPostgresBroker({ connectionString: 'postgres://localhost/shop' });
 * ```
 */
export async function openPostgresBroker<Client extends PostgresClient = PostgresClient>(
  options: WithTypedView<PostgresBrokerOptions<Client>>,
): Promise<Broker<Client>> {
  const given = checkOptions('openPostgresBroker', options as PostgresBrokerOptions, FIELDS);
  const { connectionString, pool: givenPool, schema, onHistoryLost, ...rest } = given;
  if ((connectionString === undefined) === (givenPool === undefined)) {
    throw new TypeError(
      'openPostgresBroker: pass either connectionString or pool, not both or neither',
    );
  }
  const ownPool = connectionString === undefined ? undefined : await openPool(connectionString);
  const pool = (givenPool ?? ownPool?.pool) as PostgresPool<Client>;
  let journal: BrokerOptions<Client>['journal'] | undefined;
  const release = async (until: ShutdownOptions = {}): Promise<void> => {
    try {
      await journal?.close(until);
    } finally {
      await ownPool?.end(until);
    }
  };
  try {
    journal = await openPostgresJournal<Client>({ pool, schema, onHistoryLost, clock: rest.clock });
    return await openOwning({ ...rest, journal }, release);
  } catch (error) {
    await release();
    throw error;
  }
}
