/**
 * The queries of an idle worker on PostgreSQL, and the delay and queries of waits that time out: from
 * their deadline until the next step of the last saga begins. With `--checkout`, an earlier release
 * takes turns with this one on the same server.
 */
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { type Clock, systemClock } from '@ds/clock';
import { saga } from '@ds/saga';
import { openPostgresSagas, type PostgresPool } from '@ds/saga/postgres';
import type { RunContext } from '../bench.ts';
import { peer } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { startPostgres } from './postgres.ts';
import type { Kit } from './sagas.ts';

type Release = Pick<Kit, 'saga' | 'openPostgresSagas'>;

interface Pool extends PostgresPool {
  on(event: string, listener: (client: { query(...args: unknown[]): unknown }) => void): void;
  end(): Promise<void>;
}

interface Cost {
  readonly delayMs: number;
  readonly queries: number;
}

interface Worker {
  queriesWhileIdle(): Promise<number>;
  timeOut(count: number): Promise<Cost>;
  close(): Promise<void>;
}

/** It ends between two of the worker's periodic queries, so that the count is stable. */
const IDLE_MS = 12_500;
/** The time to start all sagas. The worker's clock skips what is left of it. */
const SETUP_MS = 120_000;
const LEAD_MS = 100;
const IN_FLIGHT = 64;
const LOADS = [
  { count: 1, rounds: 21 },
  { count: 10_000, rounds: 3 },
];

export async function measureTimeouts({ settings, progress }: RunContext): Promise<object> {
  const releases = new Map<string, Release>([['ours', { saga, openPostgresSagas }]]);
  if (settings.checkout) releases.set('release', await loadRelease(settings.checkout));

  const figures: Record<string, unknown> = {};
  await inFolder(async (host) => {
    const postgres = await startPostgres(host);
    const workers = new Map<string, Worker>();
    try {
      for (const [name, release] of releases) {
        const worker = await openWorker(release, host, name);
        workers.set(name, worker);
        figures[`${name}: queries in ${IDLE_MS} idle ms`] = await worker.queriesWhileIdle();
      }

      for (const { count, rounds } of LOADS) {
        progress(`${count} at once`);
        const costs = new Map(Array.from(workers.keys(), (name) => [name, [] as Cost[]]));
        for (let round = 0; round < rounds; round += 1) {
          for (const [name, worker] of workers) costs.get(name)!.push(await worker.timeOut(count));
        }
        for (const [name, all] of costs) {
          figures[`${name}: ms for ${count}`] = summary(all.map(({ delayMs }) => delayMs));
          figures[`${name}: queries for ${count}`] = summary(all.map(({ queries }) => queries));
        }
      }
    } finally {
      for (const worker of workers.values()) await worker.close();
      await postgres.stop();
    }
  });
  return figures;
}

async function loadRelease(checkout: string): Promise<Release> {
  const load = (file: string) =>
    import(pathToFileURL(resolve(checkout, 'packages/saga/dist', file)).href);
  return { ...(await load('index.js')), ...(await load('postgres.js')) };
}

/** The median and the range. */
function summary(values: readonly number[]): string {
  const sorted = values.toSorted((a, b) => a - b).map((value) => Number(value.toFixed(1)));
  return `${sorted[sorted.length >> 1]} (${sorted[0]} to ${sorted.at(-1)})`;
}

async function countingPool(host: string, onQuery: () => void): Promise<Pool> {
  const { default: pg } = await peer<{ default: { Pool: new (options: object) => Pool } }>('pg');
  const pool = new pg.Pool({ host, user: 'postgres', max: 10 });
  // The server may end before the last connection is gone.
  pool.on('error', () => {});
  pool.on('connect', (client) => {
    const query = client.query.bind(client);
    client.query = (...args) => {
      onQuery();
      return query(...args);
    };
  });
  return pool;
}

async function openWorker(release: Release, host: string, schema: string): Promise<Worker> {
  let queries = 0;
  const pool = await countingPool(host, () => void (queries += 1));

  let skippedMs = 0;
  const clock: Clock = {
    now: () => performance.timeOrigin + performance.now() + skippedMs,
    monotonic: () => systemClock.monotonic(),
    setTimer: (delayMs, fire) => systemClock.setTimer(delayMs, fire),
  };

  let onTimeout = (): void => {};
  const invoice = release.saga('invoice', async (ctx, dueMs: number) => {
    await ctx.receive('paid', { timeoutMs: dueMs - ctx.now() });
    await ctx.step('remind', { run: () => onTimeout() });
  });
  const sagas = await release.openPostgresSagas({ pool, schema, clock, sagas: [invoice] });

  // A timeout costs less in a database where no transaction has ever made a request.
  const transaction = await pool.connect();
  await transaction.query('BEGIN');
  const first = await sagas.start(invoice, 'first', 0, { transaction });
  await transaction.query('COMMIT');
  transaction.release();
  await first.result();

  let serial = 0;
  const start = (dueMs: number) => sagas.start(invoice, `invoice-${++serial}`, dueMs);

  async function timeOut(count: number): Promise<Cost> {
    const dueMs = Math.ceil(clock.now()) + (count > 1 ? SETUP_MS : LEAD_MS);
    for (let left = count - 1; left > 0; left -= IN_FLIGHT) {
      await Promise.all(Array.from({ length: Math.min(left, IN_FLIGHT) }, () => start(dueMs + 1)));
    }

    let left = count;
    const cost = new Promise<Cost>((done) => {
      onTimeout = () => {
        if (--left === 0) done({ delayMs: clock.now() - dueMs, queries });
      };
    });
    // The last saga is due first, so that the worker sets its timer by the new time.
    skippedMs += dueMs - LEAD_MS - clock.now();
    await start(dueMs);
    await sleep(LEAD_MS / 2);
    queries = 0;

    await cost;
    while (sagas.status().running > 0) await sleep(5);
    return cost;
  }

  return {
    timeOut,
    async queriesWhileIdle() {
      await sleep(LEAD_MS);
      queries = 0;
      await sleep(IDLE_MS);
      return queries;
    },
    close: () => sagas.close().then(() => pool.end()),
  };
}
