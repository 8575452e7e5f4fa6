/** Producers and workers of release 0.4.0 share a queue on PostgreSQL with current ones. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Queue } from '@ds/broker';
import pg from 'pg';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './postgres-broker.ts';

const RELEASE = '0.4.0';
const PATIENT = { timeout: 60_000 };

describeWithPostgres(`a queue beside release ${RELEASE} on PostgreSQL`, () => {
  describe.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')('during an upgrade', () => {
    let released: typeof current;
    let pool: pg.Pool;
    beforeAll(async () => {
      const work = mkdtempSync(join(tmpdir(), 'ds-queue-'));
      const [checkout, file] = [join(work, RELEASE), join(work, 'broker.mjs')];
      extractRelease(RELEASE, checkout);
      await bundle(join(import.meta.dirname, 'postgres-broker.ts'), checkout, file);
      released = await import(pathToFileURL(file).href);
      const server = await startPostgres();
      pool = new pg.Pool({ host: server.folder, user: 'postgres', max: 20 });
      return async () => {
        await pool.end();
        await server.stop();
        rmSync(work, { recursive: true, force: true });
      };
    });

    async function open(version: typeof current, schema: string): Promise<Queue> {
      const journal = await version.openPostgresJournal({ pool, schema });
      const broker = await version.openBroker({ journal });
      onTestFinished(() => broker.close().then(() => journal.close()));
      return broker.queue('q', { retentionMs: 3_600_000 });
    }

    async function addInTransaction(queue: Queue, data: unknown): Promise<string> {
      const transaction = await pool.connect();
      try {
        await transaction.query('BEGIN');
        const id = await queue.add(data, { transaction });
        await transaction.query('COMMIT');
        return id;
      } finally {
        transaction.release();
      }
    }

    const completed = (queue: Queue, count: number) =>
      vi.waitFor(async () => expect((await queue.counts()).completed).toBe(count), PATIENT);

    it('an old worker alone gets the job of a new producer', async () => {
      const old = await open(released, 'producer');
      old.work(({ data }) => data);
      await addInTransaction(await open(current, 'producer'), 'job');
      await completed(old, 1);
    });

    it('an old producer gets the result of a new worker', async () => {
      const old = await open(released, 'worker');
      (await open(current, 'worker')).work(({ data }) => data);
      const id = await addInTransaction(old, 'job');
      await completed(old, 1);
      expect(await old.waitFor(id)).toMatchObject({ state: 'completed', result: 'job' });
    });

    it('both run each job once, and a new process finds every result', async () => {
      const old = await open(released, 'mixed');
      const seen: number[] = [];
      const handler = ({ data }: { data: unknown }): unknown => seen.push(data as number) && data;
      const jobs = (from: number, length: number) =>
        Array.from({ length }, (_, at) => ({ data: from + at }));
      const ids = await old.addMany(jobs(0, 1_200));
      old.work(handler, { concurrency: 100 });
      await completed(old, 1_200);
      const upgraded = await open(current, 'mixed');
      upgraded.work(handler, { concurrency: 100 });
      for (const by of [old, upgraded, old, upgraded]) {
        ids.push(...(await by.addMany(jobs(ids.length, 150))));
        ids.push(await addInTransaction(by, ids.length));
      }
      for (const each of [old, upgraded]) await completed(each, ids.length);
      expect(seen.sort((a, b) => a - b)).toEqual(ids.map((_, at) => at));
      const fresh = await open(current, 'mixed');
      const listed = await fresh.list({ state: 'completed', limit: 10_000 });
      expect(listed.jobs.map(({ id }) => id).sort()).toEqual([...ids].sort());
      for (const at of [0, 1_199, ids.length - 1]) {
        expect(await fresh.get(ids[at]!)).toMatchObject({ state: 'completed', result: at });
      }
    });
  });
});
