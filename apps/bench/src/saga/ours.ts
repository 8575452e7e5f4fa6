/** `@ds/saga` on `@ds/storage-lsm`, as its README has it; and on a PostgreSQL, if there is one. */
import { openSagas, type Saga, type Sagas, saga } from '@ds/saga';
import { openPostgresSagas, type PostgresPool } from '@ds/saga/postgres';
import { MemoryStore } from '@ds/storage/memory';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { ownVersion, peer } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { cpuUsSince } from '../timing.ts';
import { measure, type RunSaga } from './load.ts';
import { findPrograms, startPostgres } from './postgres.ts';

const step = { run: async () => 'done', compensate: () => {} };
const order = saga('order').step('stock', step).step('payment', step).step('parcel', step);

interface Pool extends PostgresPool {
  on(event: 'error', listener: () => void): void;
  end(): Promise<void>;
}

const runIn =
  (sagas: Pick<Sagas, 'start'>): RunSaga =>
  async (id) =>
    (await sagas.start(order, id)).result();

/** The CPU time to define and run one saga, in memory so that syncs do not hide the cost. */
async function costOf(steps: number): Promise<number> {
  const before = process.cpuUsage();
  let long: Saga = saga('long');
  for (let n = 0; n < steps; n += 1) long = long.step(`step-${n}`, step);
  const sagas = await openSagas({ store: new MemoryStore(), sagas: [long] });
  await (await sagas.start(long, 'long')).result();
  await sagas.close();
  return cpuUsSince(before);
}

/** The short saga is averaged over ten runs, so that both sides include garbage collection. */
async function scaling(): Promise<number> {
  let short = 0;
  for (let run = 0; run < 10; run += 1) short += (await costOf(1_000)) / 10;
  return (await costOf(10_000)) / short;
}

/** Calls `use` with sagas in a PostgreSQL of their own. */
async function withPostgres(use: (run?: RunSaga) => Promise<void>): Promise<void> {
  if (findPrograms() === undefined) return use();
  const { default: pg } = await peer<{ default: { Pool: new (options: object) => Pool } }>('pg');
  await inFolder(async (host) => {
    const postgres = await startPostgres(host);
    const pool = new pg.Pool({ host, user: 'postgres', max: 10 });
    // The server may end before the last connection is gone.
    pool.on('error', () => {});
    const sagas = await openPostgresSagas({ pool, sagas: [order] });
    await use(runIn(sagas as unknown as Sagas));
    await sagas.close();
    await pool.end();
    await postgres.stop();
  });
}

await inFolder(async (directory) => {
  const store = await openLsmStore({ directory, fileSystem: nodeFileSystem() });
  const sagas = await openSagas({ store, sagas: [order] });
  const about = {
    name: '@ds/saga',
    version: ownVersion('@ds/saga'),
    configuration: 'on storage-lsm, defaults',
  };
  await withPostgres((onPostgres) =>
    measure(about, runIn(sagas), onPostgres, { 'e. CPU time of 10,000 steps, of 1,000': scaling }),
  );
  await sagas.close();
  await store.close();
});
