import { readFileSync } from 'node:fs';
import { openJournal } from '@ds/journal';
import { expect, it } from 'vitest';
import { saga } from '../../src/index.ts';
import { Fixture } from './fixture.ts';

it.each([
  ['saga-request/all', 'appendOnceIn'],
  ['ds-inbox/saga/requests', 'appendIn'],
])('applies the requests of format 1 in %s that have no receipt', async (stream, method) => {
  const file = new URL('../golden/requests-1.json', import.meta.url);
  const { requests, receipt } = JSON.parse(readFileSync(file, 'utf8'));
  const place = new Fixture({ sagas: [saga<string>('cart').signal('item')] });
  const embedded = await openJournal({ store: place.store, clock: place.clock });
  const records = requests.map((data: unknown) => ({ type: 'requested', data }));
  await embedded.append([{ stream, records }, receipt]);
  // As in a cluster, the journal has no store, and joins transactions.
  const journal = new Proxy(embedded, {
    get(_, key) {
      if (key === 'store') return null;
      return key === method ? () => {} : Reflect.get(embedded, key)?.bind(embedded);
    },
  });
  const sagas = await place.openBeside({ journal });
  await place.clock.run(1_000);
  expect(await place.until(sagas.describe('c'))).toMatchObject({ input: 'ada' });
  const results = await place.until(Promise.all([sagas.result('c'), sagas.result('d')]));
  expect(results).toEqual([{ item: 'pen' }, { item: 'ink' }]);
  await place.until(sagas.close());
});
