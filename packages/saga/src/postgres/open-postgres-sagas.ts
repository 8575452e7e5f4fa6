import { checkOptions, type Fields, object, required } from '@ds/internal';
import type { Journal } from '@ds/journal';
import { openPostgresJournal, type PostgresClient, type PostgresPool } from '@ds/journal/postgres';
import { sagaRules } from '../core/safety-rules.ts';
import { openWith, SAGAS_FIELDS, type SagasOptions } from '../driver/open-sagas.ts';
import type { Sagas } from '../driver/sagas.ts';
import { openPostgresIndex, schemaName } from './postgres-index.ts';

export interface PostgresSagasOptions<Client extends PostgresClient = PostgresClient>
  extends Omit<SagasOptions<Client>, 'store' | 'index'> {
  /** A `pg` Pool of at least 3 connections. It stays open when the sagas close. */
  readonly pool: PostgresPool<Client>;
  /** The schema of the tables, which are created if missing. @default 'saga' */
  readonly schema?: string | undefined;
  /** An already open journal in the same database. @default one in `schema` */
  readonly journal?: Journal<Client> | undefined;
}

const { store: _, index: __, ...COMMON } = SAGAS_FIELDS;
const FIELDS = {
  ...COMMON,
  pool: required(object<PostgresPool>('a pg Pool', 'connect')),
  schema: schemaName,
} as unknown as Fields<PostgresSagasOptions<never>>;

/**
 * Opens the sagas in a PostgreSQL database and joins the workers that share it.
 * @throws {SagaError} `SAGA_DEFINITION_CHANGED` if the steps of a version have changed
 */
export async function openPostgresSagas<Client extends PostgresClient = PostgresClient>(
  options: PostgresSagasOptions<Client>,
): Promise<Sagas<Client>> {
  checkOptions('openPostgresSagas', options as PostgresSagasOptions<never>, FIELDS);
  const { pool, schema = 'saga', journal: given, ...rest } = options;
  const { clock } = rest;
  const journal = given ?? (await openPostgresJournal<Client>({ pool, schema, clock }));
  try {
    const index = await openPostgresIndex<Client>(pool, schema);
    const close = async (): Promise<void> => {
      if (given === undefined) await journal.close();
    };
    return await openWith<Client>({ ...rest, journal, index }, sagaRules, close);
  } catch (error) {
    if (given === undefined) await journal.close();
    throw error;
  }
}
