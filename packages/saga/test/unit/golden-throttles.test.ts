import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { StoredRecord } from '../golden-jobs.ts';
import { play, shop } from '../golden-throttles.ts';
import { sharedJournal } from './shared-journal.ts';

const file = new URL('../golden/throttles-1.json', import.meta.url);
const kept = JSON.parse(readFileSync(file, 'utf8')) as StoredRecord[];

it('golden throttled sagas continue by priority, under the stored count', async () => {
  const { place, join, journal } = await sharedJournal();
  for (const { stream, ...record } of kept) await journal.append([{ stream, records: [record] }]);

  const calls: unknown[] = [];
  const sagas = shop(({ sagaId, attempt }) => {
    calls.push([sagaId, attempt, Math.floor(place.clock.monotonic() / 60_000)]);
  });
  await join(sagas, { leaseMs: 15_000 });
  await place.clock.run(180_000);
  expect(calls).toEqual([
    ['paid', 1, 1],
    ['free', 1, 2],
  ]);
});

it('the current code writes their histories, counts and index entries', async () => {
  const ofThrottles = (records: StoredRecord[]) =>
    records.filter(({ stream }) => /^saga(:|-index|-receipt\/throttle)/.test(stream));
  expect(ofThrottles(await play())).toEqual(ofThrottles(kept));
});
