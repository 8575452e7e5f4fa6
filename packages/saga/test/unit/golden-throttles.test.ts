import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { StoredRecord } from '../golden-jobs.ts';
import { playTenants } from '../golden-tenants.ts';
import { play, shop } from '../golden-throttles.ts';
import { sharedJournal } from './shared-journal.ts';

const golden = (name: string): StoredRecord[] =>
  JSON.parse(readFileSync(new URL(`../golden/${name}.json`, import.meta.url), 'utf8'));

it.each([
  ['under the stored count', 'throttle-periods-1', 1],
  ['under a new count if the stored one names no period', 'throttles-1', 0],
])('golden throttled sagas continue by priority, %s', async (_, name, firstMinute) => {
  const kept = golden(name);
  const { place, join, journal } = await sharedJournal();
  for (const { stream, ...record } of kept) await journal.append([{ stream, records: [record] }]);

  const calls: unknown[] = [];
  const sagas = shop(({ sagaId, attempt }) => {
    calls.push([sagaId, attempt, Math.floor(place.clock.monotonic() / 60_000)]);
  });
  await join(sagas, { leaseMs: 15_000 });
  await place.clock.run(180_000);
  expect(calls).toEqual([
    ['paid', 1, firstMinute],
    ['free', 1, firstMinute + 1],
  ]);
});

const isCount = ({ stream }: StoredRecord): boolean => stream.startsWith('saga-receipt/throttle');
const isOfSaga = ({ stream }: StoredRecord): boolean => /^saga(:|-index)/.test(stream);

it('the current code writes their histories and index entries', async () => {
  expect((await play()).filter(isOfSaga)).toEqual(golden('throttle-periods-1').filter(isOfSaga));
});

it('golden sagas of tenants continue in turns, under the stored count', async () => {
  const { place, join, journal } = await sharedJournal();
  for (const { stream, ...record } of golden('tenants-1'))
    await journal.append([{ stream, records: [record] }]);

  const calls: unknown[] = [];
  const sagas = shop(
    ({ sagaId }) => void calls.push([sagaId, Math.floor(place.clock.monotonic() / 60_000)]),
  );
  await join(sagas, { leaseMs: 15_000 });
  await place.clock.run(200_000);
  expect(calls).toEqual([
    ['big-1', 1],
    ['small', 2],
    ['big-2', 3],
  ]);
});

it('the current code writes their histories, counts and index entries', async () => {
  const isKept = (record: StoredRecord): boolean => isOfSaga(record) || isCount(record);
  expect((await playTenants()).filter(isKept)).toEqual(golden('tenants-1').filter(isKept));
});
