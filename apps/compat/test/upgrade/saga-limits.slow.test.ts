/** Concurrency limits on PostgreSQL, through `kill -9`, a failover and a rolling deploy, beside the previous release. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { openPostgresJournal } from '@ds/journal/postgres';
import pg from 'pg';
import { expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
// @boundaries-ignore the simulation's model judges real histories too
import { LimitModel } from '../../../../packages/saga/test/simulation/limit-model.ts';
import { PREVIOUS_RELEASE as RELEASE, ROOT } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './postgres-sagas.ts';

const JOB = { name: 'job', version: 2 };
const LIMIT = { limit: 2, per: 'tenant' };
const PATIENT = { timeout: 90_000, interval: 50 };

describeWithPostgres('concurrency limits on PostgreSQL', () => {
  it.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')(
    `hold through kill -9, a failover and a worker of ${RELEASE}`,
    { timeout: 300_000 },
    async () => {
      const work = mkdtempSync(join(tmpdir(), 'ds-saga-limits-'));
      onTestFinished(() => rmSync(work, { recursive: true, force: true }));
      const [library, program] = [join(work, 'old.mjs'), join(work, 'worker.mjs')];
      extractRelease(RELEASE, join(work, RELEASE));
      await bundle(join(import.meta.dirname, 'postgres-sagas.ts'), join(work, RELEASE), library);
      await bundle(join(import.meta.dirname, 'saga-limits-worker.ts'), ROOT, program);
      const previous: typeof current = await import(pathToFileURL(library).href);

      // The link stands for the name that an operator points at the primary.
      const server = await startPostgres();
      onTestFinished(() => server.stop());
      const standby = await server.startReplica();
      const host = join(work, 'primary');
      symlinkSync(server.folder, host);
      const pool = new pg.Pool({ host, user: 'postgres', max: 20 }).on('error', () => {});
      onTestFinished(() => pool.end());
      await pool.query("ALTER SYSTEM SET synchronous_standby_names = '*'");
      await pool.query('SELECT pg_reload_conf()');

      const workers: ChildProcess[] = [];
      onTestFinished(() => {
        for (const worker of workers) worker.kill('SIGKILL');
      });
      const launch = async (slot: number): Promise<void> => {
        workers[slot] = fork(program, [host], { execArgv: [] });
        await once(workers[slot], 'message');
      };
      for (const slot of [0, 1]) await launch(slot);

      const options = { pool, leaseMs: 1_500, timeoutMs: 30_000, onProblem() {} };
      await using client = await current.openPostgresSagas({ ...options, sagas: [] });
      const unlimited = previous.saga('job', () => 'unlimited');
      await using old = await previous.openPostgresSagas({ ...options, sagas: [unlimited] });
      const stateOf = async (id: string) => (await client.describe(id)).state;

      const ids: string[] = [];
      /** Starts jobs, and returns when the first has ended and most others wait. */
      const load = async (): Promise<void> => {
        const first = `new-${ids.length}`;
        for (let n = 0; n < 16; n += 1) {
          const [sagas, name] = n % 4 === 3 ? [old, 'old'] : [client, 'new'];
          ids.push(`${name}-${ids.length}`);
          await sagas.startByName(JOB, ids.at(-1)!, { tenant: `t${n % 3}` });
        }
        await expect.poll(() => stateOf(first), PATIENT).toBe('ended');
      };
      const kill = async (slot: number): Promise<void> => {
        workers[slot]!.kill('SIGKILL');
        await once(workers[slot]!, 'exit');
        await launch(slot);
      };

      // The old worker abandons both holders of a key, and cancels one that waits.
      for (const id of ['p1', 'p2', 'w1', 'w2']) {
        await client.startByName(JOB, id, { tenant: 'parked', parks: id[0] === 'p' });
      }
      for (const id of ['p1', 'p2']) await expect.poll(() => stateOf(id), PATIENT).toBe('parked');
      await load();
      await kill(0);
      await old.cancel('w1');
      for (const id of ['p1', 'p2']) await old.abandon(id);

      await load();
      await server.halt('SIGQUIT');
      const promoter = new pg.Pool({ host: standby.folder, user: 'postgres' });
      await promoter.query('SELECT pg_promote()').finally(() => promoter.end());
      rmSync(host);
      symlinkSync(standby.folder, host);

      await load();
      await kill(1);
      for (const id of [...ids, 'w1', 'w2']) {
        await expect.poll(() => stateOf(id), PATIENT).toBe('ended');
      }

      const model = new LimitModel(() => LIMIT);
      await using journal = await openPostgresJournal({ pool, schema: 'saga' });
      for await (const page of journal.read()) {
        for (const record of page.filter(({ stream }) => stream.startsWith('saga:'))) {
          model.observe(record.stream.slice('saga:'.length), record);
        }
      }
      expect(model.faults).toEqual([]);
      expect(model.counts).toMatchObject({ finished: 49, abandoned: 2, 'ended while waiting': 1 });
    },
  );

  it.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')(
    'hold through a rolling deploy with a backlog, and through its rollback',
    { timeout: 300_000 },
    async () => {
      const work = mkdtempSync(join(tmpdir(), 'ds-saga-limits-'));
      onTestFinished(() => rmSync(work, { recursive: true, force: true }));
      const programs = { old: join(work, 'old.mjs'), new: join(work, 'new.mjs') };
      const source = join(import.meta.dirname, 'saga-limits-worker.ts');
      extractRelease(RELEASE, join(work, 'release'));
      await bundle(source, join(work, 'release'), programs.old);
      await bundle(source, ROOT, programs.new);

      const server = await startPostgres();
      onTestFinished(() => server.stop());
      const pool = new pg.Pool({ host: server.folder, user: 'postgres' }).on('error', () => {});
      onTestFinished(() => pool.end());

      const workers: ChildProcess[] = [];
      onTestFinished(() => {
        for (const worker of workers) worker.kill('SIGKILL');
      });
      const replace = async (slot: number, program: string, signal: NodeJS.Signals = 'SIGTERM') => {
        if (workers[slot]?.kill(signal)) await once(workers[slot], 'exit');
        const flags = program === programs.new ? ['with priorities'] : [];
        workers[slot] = fork(program, [server.folder, ...flags], { execArgv: [] });
        await once(workers[slot], 'message');
      };
      for (const slot of [0, 1]) await replace(slot, programs.old);

      const options = { pool, leaseMs: 1_500, timeoutMs: 30_000, onProblem() {} };
      await using client = await current.openPostgresSagas({ ...options, sagas: [] });
      const ids: string[] = [];
      const rankedIds: string[] = [];
      /** Starts sagas that share one limit. Version 2 admits them by priority. */
      const loadRanked = async (versions: number[]): Promise<void> => {
        const starts = Array.from({ length: 40 }, (_, n) => {
          const version = versions[n % versions.length]!;
          const priorityMs = version === 2 && n % 3 === 0 ? 60_000 : 0;
          rankedIds.push(`ranked-${rankedIds.length}`);
          return client.startByName({ name: 'ranked', version }, rankedIds.at(-1)!, 0, {
            priorityMs,
          });
        });
        await Promise.all(starts);
      };
      /** Starts jobs, of which some are slow enough to be marked, and returns while most of them wait. */
      const load = async (): Promise<void> => {
        const added = Array.from({ length: 40 }, (_, n) => `job-${ids.length + n}`);
        ids.push(...added);
        const inputOf = (n: number) => ({ tenant: `t${n % 3}`, ms: n % 4 === 0 ? 900 : 40 });
        await Promise.all(
          added.map((id, n) =>
            client.startByName(JOB, id, inputOf(n), { priorityMs: (n % 2) * 60_000 }),
          ),
        );
        await expect
          .poll(async () => (await client.describe(added[0]!)).state, PATIENT)
          .toBe('ended');
      };

      await Promise.all([load(), loadRanked([1])]);
      await replace(0, programs.new);
      await Promise.all([load(), loadRanked([1, 2])]);
      await replace(1, programs.new, 'SIGKILL');
      await Promise.all([load(), loadRanked([2])]);
      await replace(0, programs.old);
      await Promise.all([load(), loadRanked([1, 2])]);
      await replace(1, programs.old, 'SIGKILL');
      await Promise.all(ids.map((id) => client.result(id)));

      // The previous release cannot run version 2, whose sagas wait for the next upgrade.
      await replace(0, programs.new);
      const unfinished = async () => {
        const { sagas } = await client.find({ prefix: 'ranked-', limit: 1_000 });
        return rankedIds.length - sagas.filter(({ ending }) => ending === 'completed').length;
      };
      await expect.poll(unfinished, { ...PATIENT, interval: 500 }).toBe(0);

      const model = new LimitModel(() => LIMIT);
      const running = new Set<string>();
      let mostRunning = 0;
      await using journal = await openPostgresJournal({ pool, schema: 'saga' });
      for await (const page of journal.read()) {
        for (const record of page.filter(({ stream }) => stream.startsWith('saga:job-'))) {
          model.observe(record.stream.slice('saga:'.length), record);
        }
        for (const { stream, type } of page.filter((it) => it.stream.startsWith('saga:ranked-'))) {
          if (type === 'turn') mostRunning = Math.max(mostRunning, running.add(stream).size);
          if (type === 'finished') running.delete(stream);
        }
      }
      expect(model.faults).toEqual([]);
      expect(model.counts).toMatchObject({ finished: ids.length });
      expect(mostRunning).toBe(2);
    },
  );
});
