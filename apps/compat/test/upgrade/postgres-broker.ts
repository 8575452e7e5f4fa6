/** Bundled against a release by queue-postgres.slow.test.ts. */
export { openBroker } from '@ds/broker';
export { openPostgresJournal } from '@ds/journal/postgres';
