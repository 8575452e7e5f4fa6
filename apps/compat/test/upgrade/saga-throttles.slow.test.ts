/** Throttles and backlogs on PostgreSQL, beside a worker of the previous release. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { StepCall } from '@ds/saga';
import pg from 'pg';
import { expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './postgres-sagas.ts';

const PATIENT = { timeout: 60_000 };

describeWithPostgres('a worker of the previous release', () => {
  it.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
    'shares a throttle and a backlog with ours',
    { timeout: 300_000 },
    async () => {
      const work = mkdtempSync(join(tmpdir(), 'ds-saga-throttles-'));
      onTestFinished(() => rmSync(work, { recursive: true, force: true }));
      const [checkout, library] = [join(work, 'release'), join(work, 'release.mjs')];
      extractRelease(PREVIOUS_RELEASE, checkout);
      await bundle(join(import.meta.dirname, 'postgres-sagas.ts'), checkout, library);
      const previous: typeof current = await import(pathToFileURL(library).href);

      const server = await startPostgres();
      onTestFinished(() => server.stop());
      const pool = new pg.Pool({ host: server.folder, user: 'postgres', max: 20 });
      onTestFinished(() => pool.end());

      const calls: string[] = [];
      /** An order's throttled step waits beside a sleep, whose end has any owner load the saga. */
      const open = async ({ saga, openPostgresSagas, throttle }: typeof current, limit: number) => {
        const limited = { throttle: throttle('stripe', { limit, per: 'hour' }) };
        const run = ({ sagaId }: StepCall) => void calls.push(sagaId);
        const order = saga('order', (ctx) =>
          Promise.all([ctx.step('charge', { ...limited, run }), ctx.sleep(3_000)]).then(
            () => 'done',
          ),
        );
        const job = saga('job', (ctx) => ctx.step('work', { run() {} }));
        const options = { pool, leaseMs: 3_000, timeoutMs: 30_000, maxRunning: 2, onProblem() {} };
        return Object.assign(await openPostgresSagas({ ...options, sagas: [order, job] }), {
          order,
        });
      };

      await using old = await open(previous, 2);
      await using first = await open(current, 2);
      const ids = ['a', 'b', 'c'];
      for (const [n, id] of ids.entries()) await [old, first][n % 2]!.startByName('order', id);
      const jobs = Array.from({ length: 300 }, (_, n) =>
        [old, first][n % 2]!.startByName('job', `j${n}`),
      );
      await Promise.all(jobs);
      for (const n of jobs.keys()) await old.result(`j${n}`);
      await expect.poll(() => calls.length, PATIENT).toBeGreaterThan(1);
      await Promise.all([old.close(), first.close()]);
      expect(calls).toHaveLength(2);

      // These wait in lines that only the previous release has written, and have no sleep left to wake them.
      await using last = await open(previous, 2);
      for (const id of ['d', 'e']) await last.startByName('order', id);
      ids.push('d', 'e');
      const waitsOnly = async (id: string) => Object.values((await last.describe(id)).steps).sort();
      for (const id of ['d', 'e'])
        await expect.poll(() => waitsOnly(id), PATIENT).toEqual(['ended', 'waiting']);
      await last.close();
      expect(calls).toHaveLength(2);

      await using second = await open(current, 5);
      for (const id of [...ids, ...jobs.map((_, n) => `j${n}`)]) {
        await expect
          .poll(() => second.describe(id), PATIENT)
          .toMatchObject({ ending: 'completed' });
      }
      expect(calls.toSorted()).toEqual(ids);
    },
  );
});
