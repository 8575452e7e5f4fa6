/** The PostgreSQL journal: `openPostgresJournal({ pool })`, with a `pg` pool. */
export type {
  PostgresClient,
  PostgresPool,
  PostgresResult,
} from './postgres/client.ts';
export {
  migratePostgresJournal,
  openPostgresJournal,
  type PostgresJournalOptions,
  type PostgresMigrationOptions,
} from './postgres/open-postgres-journal.ts';
