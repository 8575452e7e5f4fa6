/**
 * The queries of an idle worker on PostgreSQL, and the delay, queries and CPU time of waits that time
 * out: from their deadline until the next step of the last saga begins. With `--checkout`, an earlier
 * release takes turns with this one on the same server.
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
import { countQueries, ownCpuMs, serverCpuMs } from './costs.ts';
import { startPostgres } from './postgres.ts';
import type { Kit } from './sagas.ts';

type Release = Pick<Kit, 'saga' | 'openPostgresSagas'>;

interface Pool extends PostgresPool {
  on(event: string, listener: () => void): void;
  end(): Promise<void>;
}

interface Cost {
  readonly delayMs: number;
  readonly queries: number;
  /** Of this process and the server. */
  readonly cpuMs: number;
}

interface Worker extends AsyncDisposable {
  queriesWhileIdle(): Promise<number>;
  timeOut(count: number): Promise<Cost>;
}

/** It ends between two of the worker's periodic queries, so that the count is stable. */
const IDLE_MS = 12_500;
/** The time to start all sagas. The worker's clock skips what is left of it. */
const SETUP_MS = 120_000;
const LEAD_MS = 100;
const IN_FLIGHT = 64;
/** Each release gets this many turns, each with a new worker and schema, and `rounds` rounds. */
const TURNS = 3;
const LOADS = [
  { count: 1, rounds: 7 },
  { count: 10_000, rounds: 1 },
];

export async function measureTimeouts({ settings, progress }: RunContext): Promise<object> {
  const releases = new Map<string, Release>([['ours', { saga, openPostgresSagas }]]);
  if (settings.checkout) releases.set('release', await loadRelease(settings.checkout));

  const queries = await countQueries();
  const figures: Record<string, unknown> = {};
  await inFolder(async (host) => {
    const postgres = await startPostgres(host);
    try {
      for (const [name, release] of releases) {
        // One worker at a time, because the counters are those of the whole process.
        await using worker = await openWorker(release, host, name, queries);
        figures[`${name}: queries in ${IDLE_MS} idle ms`] = await worker.queriesWhileIdle();
      }

      for (const { count, rounds } of LOADS) {
        progress(`${count} at once`);
        const costs = new Map(Array.from(releases.keys(), (name) => [name, [] as Cost[]]));
        for (let turn = 0; turn < TURNS; turn += 1) {
          for (const [name, release] of releases) {
            await using worker = await openWorker(
              release,
              host,
              `${name}_${count}_${turn}`,
              queries,
            );
            for (let round = 0; round < rounds; round += 1) {
              costs.get(name)!.push(await worker.timeOut(count));
            }
          }
        }
        for (const [name, all] of costs) {
          figures[`${name}: ms for ${count}`] = summary(all.map(({ delayMs }) => delayMs));
          figures[`${name}: queries for ${count}`] = summary(all.map(({ queries }) => queries));
          // The server's CPU time is too coarse for a single timeout.
          if (count > 1)
            figures[`${name}: CPU ms for ${count}`] = summary(all.map(({ cpuMs }) => cpuMs));
        }
      }
    } finally {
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

async function openPool(host: string): Promise<Pool> {
  const { default: pg } = await peer<{ default: { Pool: new (options: object) => Pool } }>('pg');
  const pool = new pg.Pool({ host, user: 'postgres', max: 10 });
  // The server may end before the last connection is gone.
  pool.on('error', () => {});
  return pool;
}

async function openWorker(
  release: Release,
  host: string,
  schema: string,
  queries: () => number,
): Promise<Worker> {
  const pool = await openPool(host);
  const cpuMs = (): number => ownCpuMs() + serverCpuMs(host);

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
    const atEnd = new Promise<Cost>((done) => {
      onTimeout = () => {
        if (--left === 0)
          done({ delayMs: clock.now() - dueMs, queries: queries(), cpuMs: cpuMs() });
      };
    });
    // The last saga is due first, so that the worker sets its timer by the new time.
    skippedMs += dueMs - LEAD_MS - clock.now();
    await start(dueMs);
    await sleep(LEAD_MS / 2);
    const before = { queries: queries(), cpuMs: cpuMs() };

    const end = await atEnd;
    while (sagas.status().running > 0) await sleep(5);
    return { ...end, queries: end.queries - before.queries, cpuMs: end.cpuMs - before.cpuMs };
  }

  return {
    timeOut,
    async queriesWhileIdle() {
      await sleep(LEAD_MS);
      const before = queries();
      await sleep(IDLE_MS);
      return queries() - before;
    },
    [Symbol.asyncDispose]: () => sagas.close().then(() => pool.end()),
  };
}
