import { openJournal } from '@ds/journal';
import { describe, expect, it } from 'vitest';
import { NonRetryableError, type Sagas, saga } from '../../src/index.ts';
import { SharedIndex } from '../shared-index.ts';
import { errorOf, Fixture } from './fixture.ts';

const AGAIN = { reuseId: true };

function shop(retentionMs?: number) {
  const keys: string[] = [];
  const cart = saga<string>('cart')
    .signal('item')
    .step('pay', {
      run: ({ input, results, idempotencyKey }) => {
        keys.push(idempotencyKey);
        if (results.item === 'nothing') throw new NonRetryableError('the cart is empty');
        return `${input}: ${results.item}`;
      },
      compensate: null,
    });
  const place = new Fixture({ sagas: [cart, other], retentionMs });
  const buy = async (sagas: Sagas, input: string, payload: string) => {
    const run = await sagas.signalWithStart(cart, 'c', { input, name: 'item', payload, ...AGAIN });
    return (await run.result()).pay;
  };
  return { keys, cart, place, buy };
}
const other = saga('other').step('one', { run: () => 1, compensate: null });

it('an ended id starts a new saga, whose idempotency keys are new', async () => {
  const { keys, place, buy } = shop();
  const sagas = await place.open();
  expect(await place.until(buy(sagas, 'ada', 'book'))).toBe('ada: book');
  expect((await errorOf(place.until(buy(sagas, 'ada', 'nothing')))).code).toBe('SAGA_COMPENSATED');
  expect(await place.until(buy(sagas, 'Ada', 'pen'))).toBe('Ada: pen');
  expect(new Set(keys).size).toBe(3);
  expect(await place.until(sagas.list({ state: 'ended' }))).toHaveLength(1);
  expect(await place.until(sagas.describe('c'))).toMatchObject({ round: 3, input: 'Ada' });
});

it('without the option, an ended id keeps its saga', async () => {
  const { keys, cart, place, buy } = shop();
  const sagas = await place.open();
  await place.until(buy(sagas, 'ada', 'book'));
  await place.until(sagas.start(cart, 'c', 'ada'));
  expect((await errorOf(place.until(sagas.start(cart, 'c', 'bob')))).code).toBe('SAGA_ID_TAKEN');
  expect(keys).toHaveLength(1);
});

it('a running saga is never replaced, and the new one survives a crash', async () => {
  const { cart, place, buy } = shop();
  const first = await place.open();
  await place.until(buy(first, 'ada', 'book'));
  await place.until(Promise.all([1, 2, 3].map(() => first.start(cart, 'c', 'bob', AGAIN))));
  const conflict = await errorOf(place.until(first.start(cart, 'c', 'ada', AGAIN)));
  expect(conflict.code).toBe('SAGA_ID_TAKEN');
  const second = await place.open();
  expect(await place.until(buy(second, 'eve', 'pen'))).toBe('bob: pen');
  expect((await place.until(second.describe('c'))).round).toBe(2);
});

it('another kind of saga can take the id, also by name', async () => {
  const { place, buy } = shop();
  const sagas = await place.open();
  await place.until(buy(sagas, 'ada', 'book'));
  const run = await place.until(sagas.startByName('other', 'c', undefined, AGAIN));
  expect(await place.until(run.result())).toEqual({ one: 1 });
});

describe('the expiry of the predecessor', () => {
  it.each([0, 1, 2, 3, 5, 8, 13, 21, 34, 55])(
    '%i turns earlier spares the new saga',
    async (turns) => {
      const { cart, place, buy } = shop(60_000);
      const sagas = await place.open();
      await place.until(buy(sagas, 'ada', 'book'));
      await place.clock.run(100_000);
      // The end of this saga starts a sweep.
      const sweeping = sagas.start(other, 'o');
      for (let turn = 0; turn < turns; turn += 1) await null;
      await place.until(Promise.all([sweeping, sagas.start(cart, 'c', 'bob', AGAIN)]));
      await place.clock.run(1_000);
      expect(await place.until(buy(sagas, 'eve', 'pen'))).toBe('bob: pen');
    },
  );
});

it.each([AGAIN, {}])('a failed removal does not block a start with %o', async (options) => {
  const { cart, place, buy } = shop(60_000);
  const embedded = await openJournal({ store: place.store, clock: place.clock });
  let failures = 0;
  const deleteStream = async (stream: string): Promise<void> => {
    await embedded.deleteStream(stream);
    if (failures++ === 0) throw new Error('the reply is lost');
  };
  const journal = new Proxy(embedded, {
    get: (_, key) => (key === 'deleteStream' ? deleteStream : bound(embedded, key)),
  });
  const sagas = await place.open({ journal });
  await place.until(buy(sagas, 'ada', 'book'));
  await place.clock.run(100_000);
  // The end of this saga starts a sweep.
  await place.until(sagas.start(other, 'o'));
  await place.clock.run(1_000);
  expect(failures).toBe(1);
  await place.until(sagas.start(cart, 'c', 'bob', options));
  expect(await place.until(buy(sagas, 'eve', 'pen'))).toBe('bob: pen');
});

it('of two workers that reuse an id concurrently, one starts the saga', async () => {
  const { keys, cart, place, buy } = shop();
  const journal = await openJournal({ store: place.store, clock: place.clock });
  const index = new SharedIndex(place.store);
  const view = () => new Proxy(journal, { get: (_, key) => bound(journal, key) });
  const a = await place.openBeside({ journal: view(), index });
  const b = await place.openBeside({ journal: view(), index });
  await place.until(buy(a, 'ada', 'book'));
  await place.until(Promise.all([a, b].map((each) => each.start(cart, 'c', 'bob', AGAIN))));
  const results = Promise.all([a, b].map((each) => each.result('c')));
  await place.until(b.signal('c', 'item', 'pen'));
  expect(await place.until(results)).toMatchObject([{ pay: 'bob: pen' }, { pay: 'bob: pen' }]);
  expect(keys).toHaveLength(2);
  await place.until(Promise.all([a.close(), b.close()]));
});

/** Each worker needs a journal object of its own. */
function bound(target: object, key: string | symbol): unknown {
  const value = Reflect.get(target, key);
  return typeof value === 'function' ? value.bind(target) : value;
}
