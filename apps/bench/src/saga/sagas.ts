/** Measures `@ds/saga` on `@ds/storage-lsm`, and on a PostgreSQL if there is one. */
import type { Definition, openMemorySagas, openSagas, Sagas, saga } from '@ds/saga';
import type { openPostgresSagas, PostgresPool } from '@ds/saga/postgres';
import type { nodeFileSystem } from '@ds/storage/node';
import type { openLsmStore } from '@ds/storage-lsm';
import type { RoundReport } from '../bench.ts';
import { isSelected, type Measurements, peer } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { measure, POSTGRES_ROWS, README_ROWS, type RunSaga, readmeRows } from './load.ts';
import { findPrograms, startPostgres } from './postgres.ts';

/** The packages of this checkout, or of a release. */
export interface Kit {
  readonly saga: typeof saga;
  /** Without it, the README's order is not measured. */
  readonly openMemorySagas?: typeof openMemorySagas;
  readonly openSagas: typeof openSagas;
  readonly openPostgresSagas: typeof openPostgresSagas;
  readonly openLsmStore: typeof openLsmStore;
  readonly nodeFileSystem: typeof nodeFileSystem;
}

interface Pool extends PostgresPool {
  on(event: 'error', listener: () => void): void;
  end(): Promise<void>;
}

export const step: { run(): Promise<string>; compensate(): void } = {
  run: async () => 'done',
  compensate: () => {},
};

export function orderFunction(define: typeof saga): Definition {
  return define('order-function', async (ctx) => {
    for (const name of ['stock', 'payment', 'parcel']) await ctx.step(name, step);
  });
}

function readmeOrder(define: typeof saga): Definition {
  return define('readme-order', async (ctx) => {
    await ctx.step('reserve', step);
    for (let tries = 0; tries < 3; tries++) {
      const card = await ctx.receive('card', { timeoutMs: 86_400_000 });
      if (card === undefined) break;
      const isPaid = await ctx.step('charge', { run: () => card === 'good' });
      if (isPaid) return ctx.pivot('ship', { run: () => 'sent' });
    }
    throw new Error('not paid');
  });
}

/** @param asFunction the saga of the rows for functions; by default the builder's */
export async function measureSagas(
  kit: Kit,
  about: Omit<RoundReport, 'figures'>,
  asFunction?: Definition,
  more?: Measurements,
): Promise<void> {
  const order = kit.saga('order').step('stock', step).step('payment', step).step('parcel', step);
  const readme =
    kit.openMemorySagas && isSelected(...README_ROWS) ? readmeOrder(kit.saga) : undefined;
  const definitions = [order, asFunction, readme].filter((each) => each !== undefined);
  const runIn =
    (sagas: Pick<Sagas, 'start'>, definition: Definition = order): RunSaga =>
    async (id) =>
      (await sagas.start(definition as typeof order, id)).result();
  const runReadmeIn =
    (sagas: Sagas): RunSaga =>
    async (id) => {
      const run = await sagas.start(readme as typeof order, id);
      for (const card of ['expired', 'good']) await sagas.signal(id, 'card', card);
      return run.result();
    };

  await inFolder(async (directory) => {
    const store = await kit.openLsmStore({ directory, fileSystem: kit.nodeFileSystem() });
    const sagas = await kit.openSagas({ store, sagas: definitions });
    const inMemory = readme && (await kit.openMemorySagas!({ sagas: [readme] }));
    await withPostgres(kit, definitions, (shared) => {
      const rows = {
        ...more,
        ...(inMemory && readmeRows(runReadmeIn(inMemory), shared && runReadmeIn(shared))),
      };
      return measure(about, runIn(sagas), shared && runIn(shared), rows, {
        embedded: runIn(sagas, asFunction),
        onPostgres: shared && runIn(shared, asFunction),
      });
    });
    await inMemory?.close();
    await sagas.close();
    await store.close();
  });
}

/** Calls `use` with sagas in a PostgreSQL of their own. */
async function withPostgres(
  kit: Kit,
  definitions: readonly Definition[],
  use: (sagas?: Sagas) => Promise<void>,
): Promise<void> {
  if (findPrograms() === undefined || !isSelected(...POSTGRES_ROWS, README_ROWS[1])) return use();
  const { default: pg } = await peer<{ default: { Pool: new (options: object) => Pool } }>('pg');
  await inFolder(async (host) => {
    const postgres = await startPostgres(host);
    const pool = new pg.Pool({ host, user: 'postgres', max: 10 });
    // The server may end before the last connection is gone.
    pool.on('error', () => {});
    try {
      const sagas = await kit.openPostgresSagas({ pool, sagas: definitions });
      await use(sagas as unknown as Sagas);
      await sagas.close();
    } finally {
      await pool.end();
      await postgres.stop();
    }
  });
}
