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

    async function openBroker(version: typeof current, schema: string) {
      const journal = await version.openPostgresJournal({ pool, schema });
      const broker = await version.openBroker({ journal });
      onTestFinished(() => broker.close().then(() => journal.close()));
      return broker;
    }

    async function open(version: typeof current, schema: string, name = 'q'): Promise<Queue> {
      return (await openBroker(version, schema)).queue(name, { retentionMs: 3_600_000 });
    }

    async function archived(schema: string): Promise<number> {
      const text = `SELECT FROM ${schema}.records WHERE category = 'ds-completed'`;
      return (await pool.query(text)).rows.length;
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

    it.each(['q', 'created_later'])('an old reader finds all results of queue %s', async (name) => {
      const schema = `reader_${name}`;
      await open(released, schema);
      const upgraded = await open(current, schema, name);
      upgraded.work(({ data }) => data);
      const id = await upgraded.add('job');
      await completed(upgraded, 1);
      const old = await open(released, schema, name);
      expect(await old.waitFor(id)).toMatchObject({ state: 'completed', result: 'job' });
      expect((await old.list({ state: 'completed' })).jobs).toMatchObject([{ id }]);
    });

    it('an old writer that joins a new journal finds the results from then on', async () => {
      const upgraded = await open(current, 'joined');
      await upgraded.add('first');
      await upgraded.pause();
      const old = await open(released, 'joined');
      await old.resume();
      upgraded.work(({ data }) => data);
      await completed(upgraded, 1);
      expect((await old.list({ state: 'completed' })).jobs).toMatchObject([{ result: 'first' }]);
    });

    it('both run each job once and find every result, which is archived afterwards', async () => {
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
      const expectResults = async (queue: Queue): Promise<void> => {
        const listed = await queue.list({ state: 'completed', limit: 10_000 });
        expect(listed.jobs.map(({ id }) => id).sort()).toEqual([...ids].sort());
        for (const at of [0, 1_199, 1_400, ids.length - 1]) {
          expect(await queue.get(ids[at]!)).toMatchObject({ state: 'completed', result: at });
        }
      };
      for (const each of [old, upgraded]) await expectResults(each);
      expect(await archived('mixed')).toBe(0);

      await old.close();
      await (await openBroker(current, 'mixed')).finishUpgrade();
      await vi.waitFor(async () => expect(await archived('mixed')).toBe(ids.length), PATIENT);
      await expectResults(await open(current, 'mixed'));
    });
  });
});
