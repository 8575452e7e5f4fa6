/** Three worker processes without DDL privileges, through the faults of normal operation. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import pg from 'pg';
import { expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore how tests build programs is decided once, at the root
import program from '../../../../scripts/build/program.ts';
// @boundaries-ignore the journal's tests know how to start a server
import { describeWithPostgres, startPostgres } from '../../../journal/test/postgres/server.ts';
import type { HistoryEntry } from '../../src/index.ts';
import { migratePostgresSagas, openPostgresSagas } from '../../src/postgres.ts';

const WAIT = { timeout: 60_000, interval: 20 };

describeWithPostgres('three worker processes', () => {
  it('complete every saga through a rolling deploy, a server restart and kill -9', async () => {
    const scratch = mkdtempSync(join(tmpdir(), 'saga-deploy-'));
    const log = join(scratch, 'calls');
    writeFileSync(log, '');
    await build(program({ worker: fileURLToPath(new URL('worker.ts', import.meta.url)) }, scratch));
    const server = await startPostgres();
    const poolOf = (user: string): pg.Pool => {
      // The server restart fails the idle connections.
      return new pg.Pool({ host: server.folder, user, database: 'postgres' }).on('error', () => {});
    };
    const [admin, pool] = [poolOf('postgres'), poolOf('worker')];
    const workers: ChildProcess[] = [];
    onTestFinished(async () => {
      for (const worker of workers) worker.kill('SIGKILL');
      await Promise.all([admin.end(), pool.end()]);
      await server.stop();
      rmSync(scratch, { recursive: true, force: true });
    });
    await migratePostgresSagas({ pool: admin });
    await admin.query(`
      CREATE TABLE booked (id text);
      CREATE ROLE worker LOGIN;
      GRANT USAGE ON SCHEMA saga TO worker;
      GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA saga TO worker;
      GRANT INSERT ON booked TO worker`);
    await expect(pool.query('CREATE TABLE saga.other ()')).rejects.toMatchObject({ code: '42501' });

    const launch = async (slot: number, version: number): Promise<void> => {
      const args = [server.folder, log, String(version)];
      workers[slot] = fork(join(scratch, 'worker.mjs'), args, { execArgv: [] });
      await once(workers[slot], 'message');
    };
    const stop = async (slot: number, signal: NodeJS.Signals): Promise<void> => {
      workers[slot]!.kill(signal);
      await once(workers[slot]!, 'exit');
    };
    const calls = (): string[][] => {
      return readFileSync(log, 'utf8')
        .split('\n')
        .filter(Boolean)
        .map((line) => line.split(' '));
    };
    await Promise.all([0, 1, 2].map((slot) => launch(slot, 1)));
    await using client = await openPostgresSagas({
      pool,
      sagas: [],
      leaseMs: 1_500,
      timeoutMs: 30_000,
    });

    const ids: string[] = [];
    /** Starts more sagas, and returns the slot of a worker that has just begun a step of one. */
    const load = async (): Promise<number> => {
      const batch = Array.from({ length: 12 }, (_, n) => `o${ids.length + n}`);
      ids.push(...batch);
      await Promise.all(batch.map((id) => client.startByName('order', id)));
      const lastSlot = (): number => {
        const pid = calls().findLast(([id]) => batch.includes(id!))?.[3];
        return workers.findIndex((worker) => String(worker.pid) === pid);
      };
      await expect.poll(lastSlot, WAIT).not.toBe(-1);
      return lastSlot();
    };
    for (const slot of [0, 1, 2]) {
      await load();
      await stop(slot, 'SIGTERM');
      await launch(slot, 2);
    }
    const victim = await load();
    await stop(victim, 'SIGKILL');
    await launch(victim, 2);
    await load();
    await server.crash();
    const signalled = (id: string) => client.signal(id, 'paid').then(() => true);
    await Promise.all(ids.map((id) => expect.poll(() => signalled(id), WAIT).toBe(true)));
    await expect.poll(() => client.list({ state: 'ready' }), WAIT).toEqual([]);
    await Promise.all(ids.map((id) => client.result(id)));

    const versions = new Set<number>();
    for (const id of ids) {
      const history: HistoryEntry[] = [];
      for await (const entry of client.history(id)) history.push(entry);
      const { version, ending } = await client.describe(id);
      versions.add(version);
      expect(ending).toBe('completed');
      const ended = history.filter((entry) => entry.type === 'ended');
      const steps = ['reserve', 'book', 'ship', ...(version === 2 ? ['mail'] : [])];
      expect(ended.map(({ step }) => step)).toEqual(steps);
      for (const [, name, atMs] of calls().filter(([own]) => own === id)) {
        const record = ended.find(({ step }) => step === name);
        expect(record?.recordedAt, `${name} of ${id}`).toBeGreaterThanOrEqual(Number(atMs));
      }
    }
    expect([...versions].sort()).toEqual([1, 2]);
    const { rows } = await admin.query<{ id: string }>('SELECT id FROM booked');
    expect(rows.map(({ id }) => id).sort()).toEqual([...ids].sort());
  }, 240_000);
});
