/** Saga workers of this checkout share PostgreSQL with those of the previous release. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Definition, Sagas } from '@ds/saga';
import pg from 'pg';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  hasPooler,
  type PostgresServer,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './postgres-sagas.ts';

type Release = typeof current;
type Worker = Sagas<pg.PoolClient>;

const PATIENT = { timeout: 60_000 };

describeWithPostgres('saga workers on PostgreSQL', () => {
  describe.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
    'of two releases',
    () => {
      let previous: Release;
      let pool: pg.Pool;
      let server: PostgresServer;
      let work: string;

      beforeAll(async () => {
        work = mkdtempSync(join(tmpdir(), 'ds-saga-postgres-'));
        const [checkout, library] = [join(work, 'release'), join(work, 'release.mjs')];
        extractRelease(PREVIOUS_RELEASE, checkout);
        await bundle(join(import.meta.dirname, 'postgres-sagas.ts'), checkout, library);
        previous = await import(pathToFileURL(library).href);
        const program = join(import.meta.dirname, 'saga-postgres-worker.ts');
        await bundle(program, checkout, join(work, 'old-worker.mjs'));
        await bundle(program, ROOT, join(work, 'new-worker.mjs'));
        server = await startPostgres();
        pool = new pg.Pool({ host: server.folder, user: 'postgres', max: 30 });
        return async () => {
          await pool.end();
          await server.stop();
          rmSync(work, { recursive: true, force: true });
        };
      });

      async function open(
        release: Release,
        schema: string,
        sagas: Definition[],
        leaseMs = 6_000,
      ): Promise<Worker> {
        const worker = await release.openPostgresSagas<pg.PoolClient>({
          pool,
          schema,
          sagas,
          leaseMs,
          timeoutMs: 30_000,
        });
        onTestFinished(() => worker.close());
        return worker;
      }

      async function committed<T>(call: (options: { transaction: object }) => Promise<T>) {
        const transaction = await pool.connect();
        try {
          await transaction.query('BEGIN');
          const result = await call({ transaction });
          await transaction.query('COMMIT');
          return result;
        } finally {
          transaction.release();
        }
      }

      it('run every step and scheduled time once, through an upgrade and a rollback', async () => {
        const schema = 'rolling';
        const [calls, ticks, ids]: [string[], string[], string[]] = [[], [], []];
        const deploy = async (release: Release): Promise<Worker> => {
          const logged = (name: string) => ({
            run: ({ sagaId }: { sagaId: string }) => void calls.push(`${sagaId} ${name}`),
            compensate: () => void calls.push('a compensation'),
          });
          const parcel = release
            .saga<string>('parcel')
            .sleep('wait', 200)
            .step('pack', logged('pack'));
          const order = release.saga('order', { signals: { note: Number } }, async (ctx) => {
            await ctx.step('reserve', logged('reserve'));
            const first = await ctx.receive('note');
            await ctx.child('parcel', parcel, 'tea', { compensate: logged('parcel').compensate });
            const second = await ctx.receive('note');
            await ctx.pivot('charge', { run: logged('charge').run });
            return [first, second];
          });
          const tick = release
            .saga('tick')
            .pivot('log', { run: ({ sagaId }) => ticks.push(sagaId) });
          const worker = await open(release, schema, [order, parcel, tick]);
          await worker.schedule(tick, 'tick', (ms) => (Math.floor(ms / 500) + 1) * 500);
          return worker;
        };
        const startInTransaction = async (worker: Worker, id: string): Promise<void> => {
          const run = await committed((options) => worker.startByName('order', id, null, options));
          expect(await worker.receipt(id, run.requestId!)).toEqual({ status: 'applied' });
        };

        // Each phase replaces the older of two workers. An order lasts for three phases.
        const workers = [await deploy(previous)];
        const phases = [previous, current, current, previous, previous, current, current];
        for (const [phase, release] of phases.entries()) {
          workers.unshift(await deploy(release));
          await workers[2]?.close({ graceMs: 30_000 });
          for (let at = 0; at < 4; at += 1) {
            const [worker, id] = [workers[at % 2]!, `${phase}-${at}`];
            for (const note of [1, 2]) {
              const earlier = `${phase - note}-${at}`;
              if (!ids.includes(earlier)) continue;
              const send = (options?: object) => worker.signal(earlier, 'note', `${note}`, options);
              await (at < 3 ? committed(send) : send());
            }
            if (phase >= phases.length - 2) continue;
            ids.push(id);
            if (at === 0) await startInTransaction(worker, id);
            else await worker.startByName('order', id);
          }
          const before = ticks.length;
          await expect.poll(() => ticks.length, PATIENT).toBeGreaterThan(before);
        }

        for (const id of ids) expect(await workers[0]!.result(id)).toEqual([1, 2]);
        const expected = ids.flatMap((id) => [
          `${id} reserve`,
          `${id}/parcel pack`,
          `${id} charge`,
        ]);
        expect(calls.sort()).toEqual(expected.sort());
        expect(ticks).toEqual([...new Set(ticks)]);
      });

      it.each(hasPooler ? ['direct', 'pgbouncer'] : ['direct'])(
        'book each order once, through an upgrade, kills and a rollback: %s',
        async (schema) => {
          const [host, port] =
            schema === 'direct' ? [server.folder, 5432] : [await server.startPooler(), 6432];
          await pool.query(`CREATE TABLE ${schema}_ledger (id text)`);
          const deploy = async (age: string): Promise<ChildProcess> => {
            const file = join(work, `${age}-worker.mjs`);
            const child = fork(file, [host, `${port}`, schema], { execArgv: [] });
            onTestFinished(() => void child.kill('SIGKILL'));
            await once(child, 'message');
            return child;
          };
          const workers = [await deploy('old')];

          const webPool = new pg.Pool({ host, port, user: 'postgres' });
          onTestFinished(() => webPool.end());
          const clients: Worker[] = [];
          for (const { openPostgresSagas } of [previous, current]) {
            const options = { pool: webPool, schema, sagas: [], timeoutMs: 30_000 };
            const client = await openPostgresSagas<pg.PoolClient>(options);
            onTestFinished(() => client.close());
            clients.push(client);
          }

          const ids: string[] = [];
          const place = async (id: string, at: number): Promise<void> => {
            const [own, other] = [clients[at % 2]!, clients[1 - (at % 2)]!];
            ids.push(id, `visit-${id}`);
            // Both releases race for the start, and for the key of the first signal.
            await Promise.all(clients.map((client) => client.startByName('order', id)));
            const key = { idempotencyKey: 'first' };
            await Promise.all(clients.map((client) => client.signal(id, 'note', 1, key)));
            await own.startByName('visit', `visit-${id}`);
            const send = (options?: object) => own.signal(id, 'note', 2, options);
            await (at % 3 === 0 ? committed(send) : send());
            expect(await other.result(id)).toEqual([1, 2]);
          };

          // Each phase adds a worker, and kills the older one while orders are in flight.
          for (const age of ['new', 'old']) {
            workers.push(await deploy(age));
            const orders = Array.from({ length: 16 }, (_, at) => place(`${age}-${at}`, at));
            await Promise.race(orders);
            workers.shift()!.kill('SIGKILL');
            await Promise.all([...orders, place(`${age}-late`, 1)]);
          }

          const column = async (text: string) =>
            (await pool.query(text)).rows.flatMap(Object.values);
          const booked = () => column(`SELECT id FROM ${schema}_ledger ORDER BY id COLLATE "C"`);
          await expect.poll(booked, PATIENT).toEqual(ids.sort());
          const removed = `SELECT stream FROM ${schema}.records WHERE type = '$deleted'`;
          await expect
            .poll(() => column(removed), PATIENT)
            .toContainEqual(expect.stringMatching(/^saga:visit/));
          expect(await column('SELECT sum(deadlocks)::int FROM pg_stat_database')).toEqual([0]);
        },
      );

      it('run no call twice while workers drain, through an upgrade and a rollback', async () => {
        const calls: string[] = [];
        const encoding = new Map<string, () => void>();
        const deploy = (release: Release): Promise<Worker> => {
          const once = (name: string) => ({
            retry: { attempts: 1 },
            run: ({ sagaId }: { sagaId: string }) => void calls.push(`${sagaId} ${name}`),
          });
          const order = release.saga('order', async (ctx) => {
            await ctx.step('reserve', once('reserve'));
            await ctx.receive('paid');
            await ctx.step('ship', once('ship'));
          });
          const video = release.saga('video', async (ctx) => {
            const run = (context: { sagaId: string }) => {
              once('encode').run(context);
              return new Promise<void>((resolve) => encoding.set(context.sagaId, resolve));
            };
            await ctx.step('encode', { ...once('encode'), run });
            await ctx.step('publish', once('publish'));
          });
          return open(release, 'draining', [order, video], 3_000);
        };

        const expected: string[] = [];
        let leaving = await deploy(previous);
        for (const [phase, release] of [current, current, previous].entries()) {
          const [order, video] = [`order-${phase}`, `video-${phase}`];
          await leaving.startByName('order', order);
          await leaving.startByName('video', video);
          await expect.poll(() => encoding.has(video), PATIENT).toBe(true);
          const next = await deploy(release);
          const closed = leaving.close({ graceMs: 60_000 });

          // The order ends while the closing worker still runs the video's step.
          await next.signal(order, 'paid');
          await next.result(order);
          encoding.get(video)!();
          await Promise.all([closed, next.result(video)]);
          expected.push(`${order} reserve`, `${order} ship`, `${video} encode`, `${video} publish`);
          leaving = next;
        }
        expect(calls.sort()).toEqual(expected.sort());
      });

      it('keep the idempotency keys and the parked sagas through an upgrade and a rollback', async () => {
        const keys = new Map<string, Set<string>>();
        const deploy = (release: Release, code: 'buggy' | 'fixed'): Promise<Worker> => {
          const run = ({ sagaId, idempotencyKey }: { sagaId: string; idempotencyKey: string }) => {
            keys.set(sagaId, (keys.get(sagaId) ?? new Set<string>()).add(idempotencyKey));
            if (code === 'buggy') throw new Error('no reply');
          };
          const charge = { run, retry: { attempts: 1 } };
          const written = release.saga('written', (ctx) => ctx.pivot('charge', charge));
          return open(release, 'parked', [written, release.saga('built').pivot('charge', charge)]);
        };

        for (const [at, [first, second]] of [
          [previous, current],
          [current, previous],
        ].entries()) {
          const names = ['written', 'built'];
          const buggy = await deploy(first!, 'buggy');
          for (const name of names) {
            const run = await buggy.startByName(name, `${name}-${at}`);
            await expect(run.result()).rejects.toMatchObject({ code: 'SAGA_PARKED' });
          }
          await buggy.close();

          const fixed = await deploy(second!, 'fixed');
          for (const name of names) {
            await fixed.retry(`${name}-${at}`);
            await fixed.result(`${name}-${at}`);
          }
          await fixed.close();
        }
        expect([...keys.values()].map(({ size }) => size)).toEqual([1, 1, 1, 1]);
      });
    },
  );
});
