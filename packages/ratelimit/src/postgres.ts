export { RateLimitError, type RateLimitErrorCode } from './errors.ts';
export type { WhenUnavailable } from './fallback.ts';
export type { PostgresClient, PostgresPool } from './postgres/database.ts';
export {
  openPostgresLimiter,
  type PostgresLimiterOptions,
} from './postgres/open-postgres-limiter.ts';
