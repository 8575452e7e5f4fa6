/** Saga workers of this checkout share PostgreSQL with those of earlier releases. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Definition, Sagas } from '@ds/saga';
import pg from 'pg';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  hasPooler,
  type PostgresServer,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { ROOT } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './postgres-sagas.ts';

type Release = typeof current;
type Worker = Sagas<pg.PoolClient>;

const VERSIONS = ['0.7.0', '0.8.0', '0.9.0', '0.10.0', '0.13.0'] as const;
const PATIENT = { timeout: 60_000 };

describeWithPostgres('saga workers on PostgreSQL', () => {
  describe.skipIf(!hasRelease('0.7.0') && process.env.CI !== 'true')('of several releases', () => {
    const releases = {} as Record<(typeof VERSIONS)[number], Release>;
    let pool: pg.Pool;
    let server: PostgresServer;
    let work: string;

    beforeAll(async () => {
      work = mkdtempSync(join(tmpdir(), 'ds-saga-postgres-'));
      const load = async (release: string): Promise<Release> => {
        const [checkout, file] = [join(work, release), join(work, `${release}.mjs`)];
        extractRelease(release, checkout);
        await bundle(join(import.meta.dirname, 'postgres-sagas.ts'), checkout, file);
        return import(pathToFileURL(file).href);
      };
      for (const version of VERSIONS) releases[version] = await load(version);
      const program = join(import.meta.dirname, 'saga-postgres-worker.ts');
      await bundle(program, join(work, '0.10.0'), join(work, 'old-worker.mjs'));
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

    it.each(['0.8.0', '0.9.0'] as const)(
      'run every step and scheduled time once, through an upgrade from %s and a rollback',
      async (version) => {
        const previous = releases[version];
        const schema = `rolling${version.replaceAll('.', '_')}`;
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
            await ctx.child('parcel', parcel, 'tea');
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
              await (version === '0.9.0' && at < 3 ? committed(send) : send());
            }
            if (phase >= phases.length - 2) continue;
            ids.push(id);
            if (release !== releases['0.8.0'] && at === 0) await startInTransaction(worker, id);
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
      },
    );

    it.each(hasPooler ? ['direct', 'pgbouncer'] : ['direct'])(
      'book each order once, through an upgrade from 0.10.0, kills and a rollback: %s',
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
        for (const { openPostgresSagas } of [releases['0.10.0'], current]) {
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

        const column = async (text: string) => (await pool.query(text)).rows.flatMap(Object.values);
        const booked = () => column(`SELECT id FROM ${schema}_ledger ORDER BY id COLLATE "C"`);
        await expect.poll(booked, PATIENT).toEqual(ids.sort());
        const removed = `SELECT stream FROM ${schema}.records WHERE type = '$deleted'`;
        await expect
          .poll(() => column(removed), PATIENT)
          .toContainEqual(expect.stringMatching(/^saga:visit/));
        expect(await column('SELECT sum(deadlocks)::int FROM pg_stat_database')).toEqual([0]);
      },
    );

    it('run no call twice while workers drain, through an upgrade from 0.13.0 and a rollback', async () => {
      const previous = releases['0.13.0'];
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

    it('keep parked sagas and their signals through an upgrade from 0.9.0 and a rollback', async () => {
      const previous = releases['0.9.0'];
      const keys: string[] = [];
      const refunded: string[] = [];
      const deploy = (release: Release, code: 'buggy' | 'fixed'): Promise<Worker> => {
        const isBuggy = code === 'buggy';
        const paid = (payload: unknown): unknown => {
          if (isBuggy) throw new ReferenceError('toCents is not defined');
          return payload;
        };
        const options = { parkOnBug: true, signals: { paid } };
        const order = release.saga('order', options, async (ctx, mistake: string) => {
          await ctx.step('charge', {
            run({ idempotencyKey, sagaId }) {
              if (sagaId === 'rerun') keys.push(idempotencyKey);
              return isBuggy && mistake === 'result' ? new Date() : 'charged';
            },
            compensate: ({ sagaId }) => void refunded.push(sagaId),
          });
          if (mistake === 'argument') await ctx.sleep(isBuggy ? Number.NaN : 0);
          if (mistake === 'unawaited') {
            const run = () => Promise.reject(new Error('503'));
            void ctx.step('audit', { run, retry: { attempts: 1 } });
          }
          await ctx.pivot('ship', { run() {} });
          return ctx.receive('paid');
        });
        return open(release, 'parked', [order]);
      };
      const client = await open(previous, 'parked', []);
      const reaches = (id: string, status: object) =>
        expect.poll(() => client.describe(id), PATIENT).toMatchObject(status);
      const pay = (id: string) => committed((options) => client.signal(id, 'paid', 7, options));
      const park = async (id: string, mistake: string): Promise<void> => {
        await client.startByName('order', id, mistake);
        if (mistake === 'check') await pay(id);
        await reaches(id, { state: 'parked' });
      };

      // The upgrade lets an operator skip the step of a saga that 0.9.0 has parked.
      let worker = await deploy(previous, 'fixed');
      await park('skipped', 'unawaited');
      await worker.close();
      worker = await deploy(current, 'buggy');
      await vi.waitFor(() => client.skip('skipped', 'audit'), PATIENT);
      await reaches('skipped', { state: 'waiting' });

      await park('rerun', 'result');
      await worker.close();
      worker = await deploy(current, 'fixed');
      await vi.waitFor(() => worker.retry('rerun'), PATIENT);
      await reaches('rerun', { state: 'waiting' });
      await worker.close();

      worker = await deploy(current, 'buggy');
      for (const mistake of ['check', 'argument', 'result']) await park(mistake, mistake);
      await worker.close();

      // 0.9.0 applies its own rule to a stored bad result, and cannot replay a rerun.
      worker = await deploy(previous, 'fixed');
      for (const id of ['skipped', 'argument', 'rerun']) await pay(id);
      for (const id of ['skipped', 'argument', 'check']) await reaches(id, { output: 7 });
      await reaches('result', { ending: 'compensated' });
      await reaches('rerun', { state: 'parked' });
      await worker.close();

      await deploy(current, 'fixed');
      await reaches('rerun', { output: 7 });
      expect(keys).toEqual([keys[0], keys[0]]);
      expect(refunded).toEqual(['result']);
    });

    const approval = ({ saga }: Release): Definition[] => [
      saga('approval').signal('approved', { timeoutMs: 600_000 }),
    ];

    it('let 0.8.0 take over from a worker whose stream has been compacted', async () => {
      const previous = releases['0.8.0'];
      const first = await open(previous, 'compacted', approval(previous));
      const client = await open(previous, 'compacted', []);
      for (let at = 0; at < 10; at += 1) await client.startByName('approval', `a${at}`);
      await first.close();
      const heir = await open(current, 'compacted', approval(current), 300);
      const copies = "SELECT FROM compacted.records WHERE data::text LIKE '%heardAtMs%'";
      await expect
        .poll(async () => (await pool.query(copies)).rowCount, PATIENT)
        .toBeGreaterThan(0);
      await heir.close();
      await open(previous, 'compacted', approval(previous));
      await client.signal('a0', 'approved', 'yes');
      expect(await client.result('a0')).toEqual({ approved: 'yes' });
    });

    it('report a worker of 0.7.0 by name, and deliver the signals of its sagas and clients', async () => {
      const outdated = releases['0.7.0'];
      const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      const old = await open(outdated, 'outdated', approval(outdated));
      const oldClient = await open(outdated, 'outdated', []);
      for (const id of ['early', 'late']) await old.startByName('approval', id);
      const { by: name } = (await old.history('early').next()).value;
      const client = await open(current, 'outdated', []);
      await client.signal('early', 'approved', 1);
      await expect.poll(() => String(client.status().trouble), PATIENT).toContain(`'${name}'`);
      expect(warn.mock.calls).toEqual([[expect.stringContaining(`'${name}' is older than 0.8.0`)]]);

      await open(current, 'outdated', approval(current));
      expect(await client.result('early')).toEqual({ approved: 1 });
      await client.signal('late', 'approved', 2);
      expect(await client.result('late')).toEqual({ approved: 2 });

      await old.close();
      const run = await oldClient.startByName('approval', 'last');
      await oldClient.signal('last', 'approved', 3);
      expect(await run.result()).toEqual({ approved: 3 });
    });
  });
});
