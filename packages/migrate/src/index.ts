export { MigrateError, type MigrateErrorCode, type MigrateErrorOptions } from './errors.ts';
