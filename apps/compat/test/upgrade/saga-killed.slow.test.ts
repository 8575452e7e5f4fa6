/** A worker of the previous release is killed amid the sagas of saga-killed-worker.ts, and ours takes over. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import pg from 'pg';
import { expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './postgres-sagas.ts';
import type { Call } from './saga-killed-worker.ts';

const PATIENT = { timeout: 60_000 };
/** Each saga has its name as its id. */
const ENDINGS = {
  undone: 'compensated',
  helper: 'completed',
  parent: 'abandoned',
  builder: 'completed',
  retried: 'completed',
  'null-input': 'completed',
};
const IDS = Object.keys(ENDINGS);

describeWithPostgres('sagas that were killed on the previous release', () => {
  it.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
    'end with the same keys, and repeat only the interrupted calls',
    { timeout: 300_000 },
    async () => {
      const work = mkdtempSync(join(tmpdir(), 'ds-saga-killed-'));
      onTestFinished(() => rmSync(work, { recursive: true, force: true }));
      const [checkout, library] = [join(work, 'release'), join(work, 'release.mjs')];
      extractRelease(PREVIOUS_RELEASE, checkout);
      await bundle(join(import.meta.dirname, 'postgres-sagas.ts'), checkout, library);
      const previous: typeof current = await import(pathToFileURL(library).href);

      const server = await startPostgres();
      onTestFinished(() => server.stop());
      const pool = new pg.Pool({ host: server.folder, user: 'postgres' }).on('error', () => {});
      onTestFinished(() => pool.end());
      const options = { pool, sagas: [], timeoutMs: 30_000 };

      const launch = async (sources: string, mode: string): Promise<[ChildProcess, Call[]]> => {
        const program = join(work, `${mode}.mjs`);
        await bundle(join(import.meta.dirname, 'saga-killed-worker.ts'), sources, program);
        const worker = fork(program, [server.folder, mode], { execArgv: [] });
        onTestFinished(() => void worker.kill('SIGKILL'));
        const calls: Call[] = [];
        await new Promise<void>((resolve) => {
          worker.on('message', (it) => (it === 'ready' ? resolve() : calls.push(it as Call)));
        });
        return [worker, calls];
      };

      // The previous release brings each saga to the call in which it hangs.
      const [doomed, before] = await launch(checkout, 'hangs');
      await using old = await previous.openPostgresSagas(options);
      for (const id of IDS) await old.startByName(id, id, null);
      await expect(old.result('retried')).rejects.toMatchObject({ code: 'SAGA_PARKED' });
      await old.retry('retried');
      const interrupted = (): Call[] => before.filter(({ hangs }) => hangs);
      await expect.poll(interrupted, PATIENT).toHaveLength(IDS.length);
      doomed.kill('SIGKILL');
      await once(doomed, 'exit');

      // This transaction begins under the outbox's old trigger, and ends after the migration has begun.
      const transaction = await pool.connect();
      await transaction.query('BEGIN');
      await old.startByName('committed', 'committed', null, { transaction });
      for (const city of ['Oslo', 'Rome'])
        await old.signal('committed', 'to', city, { transaction });
      const migrated = current.migratePostgresSagas({ pool });
      await transaction.query('COMMIT');
      transaction.release();
      await migrated;

      const [, after] = await launch(ROOT, 'works');
      await using sagas = await current.openPostgresSagas(options);
      // The previous release would have completed this one, whose child has a compensation.
      await expect(sagas.result('parent')).rejects.toMatchObject({ code: 'SAGA_PARKED' });
      await sagas.abandon('parent');

      for (const [id, ending] of Object.entries(ENDINGS)) {
        await expect.poll(() => sagas.describe(id), PATIENT).toMatchObject({ id, ending });
      }
      expect(await sagas.result('null-input')).toBeNull();
      expect(await sagas.result('committed')).toEqual(['Oslo', 'Rome']);

      const keysOf = (calls: Call[]) => calls.map(({ call, key }) => `${call} ${key}`).sort();
      // The previous release would have dropped this step of a helper.
      const repeated = after.filter(({ call }) => call !== 'helper mail');
      expect(after).toHaveLength(repeated.length + 1);
      expect(keysOf(repeated)).toEqual(keysOf(interrupted()));
      expect(after.find(({ call }) => call === 'retried ship')!.attempt).toBeGreaterThan(2);
      for (const { call, attempt } of after) {
        const earlier = before.filter((each) => each.call === call).map((each) => each.attempt);
        expect(attempt, call).toBeGreaterThanOrEqual(Math.max(...earlier));
      }
    },
  );
});
