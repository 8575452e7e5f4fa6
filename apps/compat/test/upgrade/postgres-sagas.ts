/** The entry that is bundled against a release, for saga-postgres.slow.test.ts. */
export { saga } from '@ds/saga';
export { openPostgresSagas } from '@ds/saga/postgres';
