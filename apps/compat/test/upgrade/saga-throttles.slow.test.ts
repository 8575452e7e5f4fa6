/** Throttles and backlogs on PostgreSQL, beside a worker of the previous release. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type StepCall, throttle } from '@ds/saga';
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
    'never runs a throttled step, and shares its backlog with ours',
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
      const open = async (
        { saga, openPostgresSagas }: typeof current,
        by: string,
        limit?: number,
      ) => {
        const limited = limit && { throttle: throttle('stripe', { limit, per: 'hour' }) };
        const run = ({ sagaId }: StepCall) => void calls.push(`${by} ${sagaId}`);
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

      await using old = await open(previous, 'old');
      const first = await open(current, 'new', 1);
      const ids = ['a', 'b', 'c'];
      for (const id of ids) await first.start(first.order, id);
      const jobs = Array.from({ length: 300 }, (_, n) =>
        [old, first][n % 2]!.startByName('job', `j${n}`),
      );
      await Promise.all(jobs);
      await expect.poll(() => calls, PATIENT).toEqual(['new a']);
      await first.close();

      // The old worker inherits the orders, and wakes them.
      for (const id of ['b', 'c']) {
        await expect(old.result(id)).rejects.toThrow('throttles of @ds/saga');
      }
      await using second = await open(current, 'new', 3);
      for (const id of [...ids, ...jobs.map((_, n) => `j${n}`)]) {
        await expect
          .poll(() => second.describe(id), PATIENT)
          .toMatchObject({ ending: 'completed' });
      }
      expect(calls.toSorted()).toEqual(['new a', 'new b', 'new c']);
    },
  );
});
