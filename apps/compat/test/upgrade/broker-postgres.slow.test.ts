/** Queue workers and a stream job on PostgreSQL upgrade from the previous release, and roll back. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { openBroker } from '@ds/broker';
import { openPostgresJournal } from '@ds/journal/postgres';
import type { Windowed } from '@ds/streams';
import pg from 'pg';
import { expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

const PATIENT = { timeout: 60_000, interval: 100 };
/** Each worker runs beside the one before it for a while, and then alone. */
const DEPLOYS = ['old', 'new', 'old', 'new'] as const;
const KEYS = [...'abcd'];

describeWithPostgres(`workers beside ${PREVIOUS_RELEASE} on PostgreSQL`, () => {
  it.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
    'run each job and count each event once, through an upgrade, a rollback and another upgrade',
    async () => {
      const work = mkdtempSync(join(tmpdir(), 'ds-broker-upgrade-'));
      const program = join(import.meta.dirname, 'broker-worker.ts');
      extractRelease(PREVIOUS_RELEASE, join(work, 'release'));
      await bundle(program, join(work, 'release'), join(work, 'old.mjs'));
      await bundle(program, ROOT, join(work, 'new.mjs'));
      const server = await startPostgres();
      const pool = new pg.Pool({ host: server.folder, user: 'postgres' });
      const workers: ChildProcess[] = [];
      onTestFinished(async () => {
        for (const worker of workers) worker.kill('SIGKILL');
        await pool.end();
        await server.stop();
        rmSync(work, { recursive: true, force: true });
      });

      await using journal = await openPostgresJournal({ pool });
      await using broker = await openBroker({ journal });
      const queue = await broker.queue<number>('work', { retentionMs: 3_600_000 });
      const events = await broker.topic('events', { partitions: 2 });
      const counts = await broker.topic<Windowed<number>>('counts');

      const ids: string[] = [];
      const expectedCounts: Record<string, number> = {};
      let isProducing = true;
      const producer = (async () => {
        for (let serial = 0; isProducing; serial += 1) {
          const key = KEYS[serial % KEYS.length]!;
          ids.push(await queue.add(serial, { maxAttempts: 1 + (serial % 2) }));
          await events.publish({ key, value: 1, timestamp: serial });
          const window = `${key} ${serial - (serial % 50)}`;
          expectedCounts[window] = (expectedCounts[window] ?? 0) + 1;
          await wait(10);
        }
      })();

      const ran: number[] = [];
      for (const release of DEPLOYS) {
        const worker = fork(join(work, `${release}.mjs`), [server.folder], { execArgv: [] });
        const messages: unknown[] = [];
        worker.on('message', (message) => {
          messages.push(message);
          if (typeof message === 'number') ran.push(message);
        });
        workers.push(worker);
        await vi.waitFor(() => expect(messages).toContain('ready'), PATIENT);
        const before = ran.length;
        await vi.waitFor(() => expect(ran.length).toBeGreaterThan(before + 20), PATIENT);
        if (workers.length < 2) continue;

        // The new worker then has to run jobs alone.
        const retired = workers.shift()!;
        retired.send('close');
        expect(await once(retired, 'close')).toEqual([0, null]);
        await vi.waitFor(() => expect(messages.length).toBeGreaterThan(20), PATIENT);
      }
      isProducing = false;
      await producer;

      await vi.waitFor(
        async () => expect((await queue.counts()).completed).toBe(ids.length),
        PATIENT,
      );
      const serials = ids.map((_, serial) => serial);
      expect(ran.sort((a, b) => a - b)).toEqual(serials);
      const { jobs } = await queue.list({ state: 'completed', limit: 10_000 });
      const results = new Map(jobs.map(({ id, result }) => [id, result]));
      expect(ids.map((id) => results.get(id))).toEqual(serials);

      // These close all earlier windows.
      const last = { key: 'end', value: 1, timestamp: 2_000_000 };
      await events.publish([0, 1].map((partition) => ({ ...last, partition })));
      await vi.waitFor(async () => {
        const found: [string, number][] = [];
        for await (const page of counts.read(0)) {
          for (const { key, value } of page) found.push([`${key} ${value.start}`, value.value]);
        }
        expect(found.sort()).toEqual(Object.entries(expectedCounts).sort());
      }, PATIENT);
    },
    300_000,
  );
});
