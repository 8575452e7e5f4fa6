/** The requests of a cluster's transactions, while a store that none of them uses is down. */
import { sleep } from '@ds/clock';
import { openJournal } from '@ds/journal';
import { afterEach, expect, it, vi } from 'vitest';
import { saga } from '../../src/index.ts';
import { Outboxes } from '../simulation/outboxes.ts';
import { Fixture } from './fixture.ts';

const order = saga('order').signal('paid');

async function cluster() {
  vi.spyOn(console, 'warn').mockImplementation(() => {});
  const place = new Fixture({ sagas: [order] });
  const { clock } = place;
  const embedded = await openJournal({ store: place.store, clock });
  const outboxes = new Outboxes(embedded, { clock, random: () => 0.5 } as never);
  const methods = {
    ...outboxes.methods,
    async untilRelayed(store: string | undefined): Promise<void> {
      if (store !== undefined) return outboxes.methods.untilRelayed(store);
      await sleep(clock, 3_000);
      throw new Error('a store is unavailable');
    },
  };
  const journal = new Proxy(embedded, {
    get: (_, key) =>
      key in methods ? Reflect.get(methods, key) : Reflect.get(embedded, key)?.bind(embedded),
  });
  const sagas = await place.openBeside({ journal });
  const commit = async (store: string, body: (transaction: object) => Promise<unknown>) => {
    await place.until(outboxes.transaction(store, body));
    await clock.run(100);
  };
  return {
    place,
    sagas,
    pay: (store: string, id: string, idempotencyKey: string) =>
      commit(store, (transaction) =>
        sagas.signal(id, 'paid', idempotencyKey, { transaction, idempotencyKey }),
      ),
    start: (store: string, id: string) =>
      commit(store, (transaction) =>
        sagas.start(order, id, undefined, { transaction, reuseId: true }),
      ),
  };
}

afterEach(() => vi.restoreAllMocks());

it('a start behind an early signal of its store runs within seconds, in commit order', async () => {
  const { place, sagas, pay, start } = await cluster();
  await pay('a', 'o', 'early');
  await start('a', 'o');
  await pay('a', 'o', 'in time');
  await place.clock.run(10_000);
  expect(await place.until(sagas.describe('o'))).toMatchObject({ results: { paid: 'in time' } });
  expect(await place.until(sagas.receipt('o', 'early'))).toMatchObject({ status: 'refused' });
  await place.until(sagas.close());
});

it('so does the next run, behind a late signal of another store', async () => {
  const { place, sagas, pay, start } = await cluster();
  await start('a', 'o');
  await pay('a', 'o', 'first');
  await pay('b', 'o', 'late');
  await place.clock.run(5_000);
  await start('a', 'o');
  await place.clock.run(10_000);
  expect(await place.until(sagas.describe('o'))).toMatchObject({ state: 'waiting' });
  await place.until(sagas.close());
});

it('a signal that holds up no start keeps waiting for one', async () => {
  const { place, sagas, pay, start } = await cluster();
  await pay('a', 'o', 'overtaking');
  await pay('a', 'other', 'early');
  await start('a', 'other');
  await place.clock.run(60_000);
  await start('b', 'o');
  expect(await place.until(sagas.describe('o'))).toMatchObject({ results: { paid: 'overtaking' } });
  await place.until(sagas.close());
});
