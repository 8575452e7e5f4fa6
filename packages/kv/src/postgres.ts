export type { PostgresClient, PostgresPool } from './postgres/database.ts';
export {
  openPostgresKv,
  type PostgresKv,
  type PostgresKvOptions,
  type PostgresKvStatus,
} from './postgres/open-postgres-kv.ts';
