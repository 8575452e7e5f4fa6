/** The PostgreSQL journal: `openPostgresJournal({ pool })`, with a `pg` pool. */
export type {
  PostgresClient,
  PostgresPool,
  PostgresResult,
} from './postgres/client.ts';
export {
  openPostgresJournal,
  type PostgresJournalOptions,
} from './postgres/open-postgres-journal.ts';
