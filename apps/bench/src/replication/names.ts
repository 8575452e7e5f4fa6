/** The names of the rows that several programs report. */
export const SYNCHRONOUS = 'synchronous put, 64 clients';
/** PostgreSQL cannot be embedded, so its figure is the one of `SYNCHRONOUS`. */
export const EMBEDDED = 'synchronous put, 64 callers in the leader process';
