import { readFileSync } from 'node:fs';
import { openJournal } from '@ds/journal';
import { expect, it } from 'vitest';
import { asCluster, cart } from '../golden-runs.ts';
import { Fixture } from './fixture.ts';

const RECORDS = JSON.parse(readFileSync(new URL('../golden/runs-1.json', import.meta.url), 'utf8'));

it('replaced runs, request keys, unread signals and held requests of format 1 keep their meaning', async () => {
  const place = new Fixture({ sagas: [cart] });
  const plain = await openJournal({ store: place.store, clock: place.clock });
  for (const { stream, type, data } of RECORDS)
    await place.until(plain.append([{ stream, records: [{ type, data }] }]));
  let isDown = true;
  const journal = asCluster(plain, () =>
    isDown ? Promise.reject(new Error('down')) : Promise.resolve(),
  );
  const sagas = await place.openBeside({ journal });
  const resultOf = async (id: string, payload: string, more?: object) => {
    const options = { input: '', name: 'item', payload, reuseId: true, ...more };
    const result = (await place.until(sagas.signalWithStart(cart, id, options))).result();
    await place.clock.run(200_000);
    return (await place.until(result)).paid;
  };
  expect(await resultOf('c', 'a', { idempotencyKey: 'first' })).toBe('a');
  expect(await resultOf('c', '.')).toBe('c');
  await place.until(sagas.start(cart, 'late', ''));
  isDown = false;
  await place.clock.run(2_000);
  expect(await resultOf('late', '.')).toBe('x');
  await place.until(sagas.close());
});
