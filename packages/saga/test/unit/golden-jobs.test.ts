import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { play, type StoredRecord, video } from '../golden-jobs.ts';
import { sharedJournal } from './shared-journal.ts';

const file = new URL('../golden/jobs-1.json', import.meta.url);
const kept = JSON.parse(readFileSync(file, 'utf8')) as StoredRecord[];

it('golden jobs continue with their reports, in the order of their priorities', async () => {
  const { join, until, journal } = await sharedJournal();
  for (const { stream, ...record } of kept) await journal.append([{ stream, records: [record] }]);

  const calls: unknown[] = [];
  const worker = await join([
    video(async ({ sagaId, lastProgress }) => calls.push([sagaId, await lastProgress()])),
  ]);
  await until(worker.result('free'));
  expect(calls).toEqual([
    ['long', { frame: 7 }],
    ['paid', undefined],
    ['free', undefined],
  ]);
});

it('the current code writes their histories, tickets and reports', async () => {
  const ofJobs = (records: StoredRecord[]) =>
    records.filter(({ stream }) => /^saga(:|-receipt\/(reports|tickets))/.test(stream));
  expect(ofJobs(await play())).toEqual(ofJobs(kept));
});
