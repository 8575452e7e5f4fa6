/** `ds-saga migrate`: creates or upgrades the tables, with the `pg` of the user's project. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { migratePostgresSagas, type PostgresPool } from '../postgres.ts';

interface Pg {
  readonly Pool: new (options: object) => PostgresPool & { end(): Promise<void> };
}

export async function migrate(args: readonly string[], schema: string | undefined): Promise<void> {
  const [connectionString = '', ...more] = args;
  if (!/^postgres(ql)?:/.test(connectionString) || more.length > 0) {
    throw new Error('migrate requires one postgres:// URL');
  }
  const pool = new (loadPg().Pool)({ connectionString, connectionTimeoutMillis: 10_000 });
  try {
    await migratePostgresSagas({ pool, schema });
  } finally {
    await pool.end();
  }
  console.error('the tables are up to date');
}

function loadPg(): Pg {
  try {
    return createRequire(join(process.cwd(), 'package.json'))('pg') as Pg;
  } catch (cause) {
    throw new Error('pg is not installed; run npm i pg', { cause });
  }
}
