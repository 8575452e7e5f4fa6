/** The entry that is bundled against a release, for the tests of sagas on PostgreSQL. */
export { saga, throttle } from '@ds/saga';
export { migratePostgresSagas, openPostgresSagas } from '@ds/saga/postgres';
