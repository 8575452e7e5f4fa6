/** `pg.native` emits no notices, so no component may open on it. */
import { openPostgresBroker } from '@ds/broker/postgres';
import { migratePostgresJournal, openPostgresJournal } from '@ds/journal/postgres';
import { openPostgresKv } from '@ds/kv/postgres';
import { openPostgresLimiter } from '@ds/ratelimit/postgres';
import { migratePostgresSagas, openPostgresSagas } from '@ds/saga/postgres';
import { expect, it, vi } from 'vitest';

const entrances: Record<string, (pool: never) => Promise<unknown>> = {
  openPostgresJournal: (pool) => openPostgresJournal({ pool }),
  migratePostgresJournal: (pool) => migratePostgresJournal({ pool }),
  openPostgresKv: (pool) => openPostgresKv({ pool, schema: 'kv' }),
  openPostgresBroker: (pool) => openPostgresBroker({ pool }),
  openPostgresSagas: (pool) => openPostgresSagas({ pool, sagas: [] }),
  migratePostgresSagas: (pool) => migratePostgresSagas({ pool }),
  openPostgresLimiter: (pool) =>
    openPostgresLimiter({ pool, name: 'api', limit: 5, per: 'minute' }),
};

it.each(Object.keys(entrances))('%s refuses the pool, and sends nothing', async (name) => {
  // The native client has its libpq binding in this field.
  const client = { native: {}, query: vi.fn(), release: vi.fn(), on() {}, removeListener() {} };
  const pool = { connect: vi.fn(async () => client) };
  await expect(entrances[name]!(pool as never)).rejects.toThrow(
    /pg\.native.*NODE_PG_FORCE_NATIVE\)?$/,
  );
  expect(client.query).not.toHaveBeenCalled();
  expect(client.release).toHaveBeenCalledTimes(pool.connect.mock.calls.length);
});
