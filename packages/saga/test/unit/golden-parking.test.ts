import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { sagasOf } from '../golden-parking.ts';
import { sharedJournal } from './shared-journal.ts';

const FILE = new URL('../golden/parking-1.json', import.meta.url);

it('recorded bugs, repeated and skipped pivots, error codes and times keep their meaning', async () => {
  const { place, journal, join, pass, until } = await sharedJournal();
  for (const { stream, type, data } of JSON.parse(readFileSync(FILE, 'utf8')))
    await until(journal.append([{ stream, records: [{ type, data }] }]));
  await place.clock.run(61_000);
  const calls: string[] = [];
  const sagas = await join(sagasOf(true, calls));
  await pass(3);
  expect(await until(sagas.result('dated'))).toEqual(['ENOENT', 1_893_456_000_300]);

  await until(sagas.skip('declined', 'rest', 'waived'));
  await until(sagas.retry('retried'));
  for (const [id, rest] of Object.entries({
    declined: 'waived',
    retried: 'paid',
    skipped: 'by hand',
  })) {
    await until(sagas.signal(id, 'go'));
    expect(await until(sagas.result(id))).toBe(rest);
  }

  await until(sagas.compensate('buggy'));
  await pass(3);
  expect(await until(sagas.describe('buggy'))).toMatchObject({ ending: 'compensated' });
  expect(calls).toEqual(['release']);
});
