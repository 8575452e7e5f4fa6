import { checkOptions, type Fields, object, required } from '@ds/internal';
import type { Journal } from '@ds/journal';
import { openPostgresJournal, type PostgresClient, type PostgresPool } from '@ds/journal/postgres';
import { sagaRules } from '../core/safety-rules.ts';
import { openWith, SAGAS_FIELDS, type SagasOptions } from '../driver/open-sagas.ts';
import type { Sagas } from '../driver/sagas.ts';
import { openPostgresIndex, schemaName } from './postgres-index.ts';

export interface PostgresSagasOptions<Client extends PostgresClient = PostgresClient>
  extends Omit<SagasOptions<Client>, 'store' | 'index'> {
  /** A `Pool` of `pg` for at least 3 connections. It stays open when the sagas close. */
  readonly pool: PostgresPool<Client>;
  /** Where the tables lie; they are made when they are not there. @default 'saga' */
  readonly schema?: string | undefined;
  /** One of the same database that you have opened already. @default one in `schema` */
  readonly journal?: Journal<Client> | undefined;
}

const { store: _, index: __, ...COMMON } = SAGAS_FIELDS;
const FIELDS = {
  ...COMMON,
  pool: required(object<PostgresPool>('a Pool of pg', 'connect')),
  schema: schemaName,
} as unknown as Fields<PostgresSagasOptions<never>>;

/**
 * Opens the sagas that lie in a PostgreSQL, and works on them together with all other programs that
 * do the same.
 * @throws {SagaError} `SAGA_DEFINITION_CHANGED` when a version has other steps than it had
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
