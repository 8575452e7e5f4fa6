/** `@ds/ratelimit/postgres` with its default algorithm. Its sweeps of expired rows are included. */
import { openPostgresLimiter, type PostgresPool } from '@ds/ratelimit/postgres';
import { ownVersion } from '../contender.ts';
import { LIMIT, run, WINDOW_MS } from './load.ts';

await run<PostgresPool>({
  name: '@ds/ratelimit',
  version: ownVersion('@ds/ratelimit'),
  configuration: 'openPostgresLimiter, without a fallback',
  async open(pool, schema) {
    // With the default fallback, decisions that never reached the server would count too.
    const limiter = await openPostgresLimiter({
      name: 'api',
      limit: LIMIT,
      windowMs: WINDOW_MS,
      pool,
      schema,
      timeoutMs: 30_000,
      whenUnavailable: 'deny',
    });
    const table = `${schema}.ratelimit_counts`;
    // Each key has used a tenth of its limit; see the package's docs/format.md.
    const nowMs = Date.now();
    const row = `${nowMs * 1_000}, ${(LIMIT / 10) * WINDOW_MS * 1_000}, 0, 0, '{}', ${nowMs + WINDOW_MS / 10}, '{1,0,0,0,0,0}'`;
    return {
      async decide(key) {
        if (!(await limiter.decide(key)).allowed) throw new Error(`${key} was denied`);
      },
      table,
      fill: `INSERT INTO ${table}
        SELECT convert_to('"default":b${LIMIT}/${WINDOW_MS}/${LIMIT}:' || key, 'UTF8'), ${row} FROM keys`,
    };
  },
});
