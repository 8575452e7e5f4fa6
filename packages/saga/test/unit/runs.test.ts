import { type Journal, openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { NonRetryableError, type Sagas, saga } from '../../src/index.ts';
import { distant } from '../simulation/distant-journal.ts';
import { Outboxes } from '../simulation/outboxes.ts';
import { errorOf, Fixture } from './fixture.ts';

const AGAIN = { reuseId: true };
const payment = saga<number>('payment').pivot('charged', {
  run: ({ input }) => {
    if (input < 0) throw new NonRetryableError('no money');
    return input;
  },
});

describe('a handle', () => {
  it('has the outcome of its own run after later ones have taken the id', async () => {
    const place = new Fixture({ sagas: [payment] });
    const sagas = await place.open();
    const runs = [];
    for (const amount of [10, -1, 30]) {
      runs.push(await place.until(sagas.start(payment, 'p', amount, AGAIN)));
      await place.clock.run(10);
    }
    expect(await place.until(runs[0]!.result())).toEqual({ charged: 10 });
    expect((await errorOf(place.until(runs[1]!.result()))).code).toBe('SAGA_COMPENSATED');
    expect(await place.until(sagas.result('p'))).toEqual({ charged: 30 });
  });

  it('rejects once its run has expired and another has the id', async () => {
    const place = new Fixture({ sagas: [payment], retentionMs: 1_000 });
    const sagas = await place.open();
    await place.until(sagas.start(payment, 'p', 5));
    await place.clock.run(10);
    const run = await place.until(sagas.start(payment, 'p', 10, AGAIN));
    await place.clock.run(60_000);
    // The end of this saga starts a sweep.
    await place.until(sagas.start(payment, 'other', 1));
    await place.clock.run(1_000);
    await place.until(sagas.start(payment, 'p', 20));
    expect((await errorOf(place.until(run.result()))).code).toBe('SAGA_NOT_FOUND');
    const keys = Array.from(place.store.range(), ({ value }) => new TextDecoder().decode(value));
    expect(keys.filter((each) => each.includes('passedOn'))).toEqual([]);
  });
});

it.each(['a definition', 'a name'])(
  'the calls of one turn start one run, given %s',
  async (how) => {
    const instant = saga('instant').signal('asked');
    const place = new Fixture({ sagas: [instant] });
    const sagas = await place.open();
    const ask = () =>
      sagas.signalWithStart(how === 'a name' ? 'instant' : instant, 'i', {
        name: 'asked',
        ...AGAIN,
      });
    for (const expected of [1, 2]) {
      await place.until(Promise.all([ask(), ask(), ask(), ask()]));
      expect(await sagas.describe('i')).toMatchObject({ round: expected, ending: 'completed' });
    }
  },
);

it('a start that is refused for its payload does not disturb the other calls of its turn', async () => {
  const check = (payload: unknown) => payload ?? JSON.parse('invalid');
  const review = saga('review').signal('verdict', { check });
  const place = new Fixture({ sagas: [review] });
  const sagas = await place.open();
  const [invalid, valid] = [undefined, 'yes'].map((payload) =>
    sagas.signalWithStart(review, 'r', { name: 'verdict', payload, ...AGAIN }),
  );
  expect((await errorOf(place.until(invalid!))).name).toBe('SyntaxError');
  expect(await place.until((await place.until(valid!)).result())).toEqual({ verdict: 'yes' });
});

describe('a cart that collects signals', () => {
  async function shop() {
    const cart = saga<string[]>('cart')
      .signal<'item', string>('item')
      .choice('next', ({ results }) => (results.item === 'checkout' ? 'pay' : 'more'), {
        more: (branch) => branch.continueAsNew(({ input, results }) => [...input, results.item!]),
        pay: (branch) =>
          branch
            .sleep('charge', 1_000)
            .step('paid', { run: ({ input }) => input, compensate: null }),
      });
    const place = new Fixture({ sagas: [cart] });
    const send = (sagas: Sagas, payload: string, more?: object) =>
      place.until(
        sagas.signalWithStart(cart, 'c', { input: [], name: 'item', payload, ...AGAIN, ...more }),
      );
    return { place, cart, send, sagas: await place.open() };
  }

  it('passes those after its checkout to a successor, which their handles follow', async () => {
    const { place, send, sagas } = await shop();
    const runs = [];
    for (const item of ['book', 'checkout', 'pen', 'checkout', 'ink', 'checkout'])
      runs.push(await send(sagas, item));
    const results = await place.until(Promise.all(runs.map((run) => run.result())));
    expect(results.map(({ paid }) => String(paid))).toEqual([
      'book',
      'book',
      'pen',
      'pen',
      'ink',
      'ink',
    ]);
  });

  it('starts the successor after a crash too', async () => {
    const { place, send, sagas } = await shop();
    for (const item of ['checkout', 'pen']) await send(sagas, item);
    const second = await place.open();
    await place.clock.run(2_000);
    expect(await place.until(second.describe('c'))).toMatchObject({
      state: 'waiting',
      input: ['pen'],
    });
  });

  it('refuses a plain signal that no round can read any more', async () => {
    const { place, send, sagas } = await shop();
    await send(sagas, 'checkout');
    expect((await errorOf(place.until(sagas.signal('c', 'item', 'pen')))).code).toBe(
      'SAGA_NOT_POSSIBLE',
    );
  });

  it('refuses a plain signal that it had accepted, and keeps it from the next start', async () => {
    const { place, send, sagas } = await shop();
    const first = await send(sagas, 'book');
    await place.until(
      Promise.all(['ink', 'checkout', 'pen'].map((item) => sagas.signal('c', 'item', item))),
    );
    expect((await place.until(first.result())).paid).toEqual(['book', 'ink']);
    expect((await place.until(sagas.describe('c'))).refusedSignals).toMatchObject([{ count: 1 }]);
    expect((await place.until((await send(sagas, 'checkout')).result())).paid).toEqual([]);
  });

  it('starts a successor with a signal that follows a refused one', async () => {
    const { place, send, sagas } = await shop();
    await send(sagas, 'book');
    await place.until(
      Promise.all(['ink', 'checkout', 'checkout'].map((item) => sagas.signal('c', 'item', item))),
    );
    const pen = (await send(sagas, 'pen')).result();
    await place.clock.run(5_000);
    await send(sagas, 'checkout');
    expect((await place.until(pen)).paid).toEqual(['pen']);
  });

  it("starts each successor with its sender's input, which does not fill the backlog", async () => {
    const { place, send, sagas } = await shop();
    const large = ['x'.repeat(90_000)];
    const inputs = Array.from({ length: 16 }, (_, at) => (at === 2 ? ['other'] : large));
    const runs = [];
    for (const input of inputs) runs.push(await send(sagas, 'checkout', { input }));
    await place.clock.run(20_000);
    const results = await place.until(Promise.all(runs.map((run) => run.result())));
    expect(results.map(({ paid }) => paid?.[0]?.length)).toEqual(
      inputs.map(([each]) => each?.length),
    );
  });

  /** Like a cluster's journal, it has no transactions and limits an append. */
  async function sharedShop() {
    const { place, cart, send } = await shop();
    const journal = await openJournal({ store: new MemoryStore(), clock: place.clock });
    const environment = { clock: place.clock, random: () => 0 };
    const remote = distant(journal, environment);
    const outboxes = new Outboxes(journal, environment as never);
    outboxes.hasOutages = false;
    const counts = { reads: 0 };
    const limited: Journal = {
      ...remote,
      ...outboxes.methods,
      read: (options) => {
        if (options?.stream === 'saga:c') counts.reads += 1;
        return remote.read(options);
      },
      append: async (writes) => {
        if (JSON.stringify(writes).length > 1_000_000) throw new RangeError('too large');
        return remote.append(writes);
      },
    };
    const open = (sagas: (typeof cart)[]) => place.openBeside({ journal: { ...limited }, sagas });
    return { place, cart, send, open, outboxes, counts };
  }

  it('takes a backlog that is larger than an append of its journal', async () => {
    const { place, cart, send, open } = await sharedShop();
    const sagas = await open([cart]);
    await send(sagas, 'checkout');
    const items = [...'abc'].map((letter) => letter.repeat(200_000));
    const runs = [];
    for (const item of items.flatMap((each) => [each, 'checkout', each, 'checkout']))
      runs.push(await send(sagas, item));
    await place.clock.run(10_000);
    expect((await place.until(runs.at(-1)!.result())).paid).toEqual([items[2]]);
  });

  it('shares the reads of its history between the handles', async () => {
    const { place, cart, send, open, counts } = await sharedShop();
    const client = await open([]);
    const signal = { input: [], name: 'item', payload: 'checkout', ...AGAIN };
    await send(await open([cart]), 'checkout');
    const sending = Array.from({ length: 20 }, () => client.signalWithStart('cart', 'c', signal));
    const results = (await place.until(Promise.all(sending))).map((run) => run.result());
    counts.reads = 0;
    await place.clock.run(25_000);
    expect(await place.until(Promise.all(results))).toHaveLength(20);
    // A read for each handle and run would make over 400.
    expect(counts.reads).toBeLessThan(200);
  });

  it('keeps the receipts of a burst of transactions until their callers have read them', async () => {
    const { place, cart, open, outboxes } = await sharedShop();
    const sagas = await open([cart]);
    const burst = outboxes.transaction('a', async (transaction) => {
      const first = { input: [], name: 'item', payload: 'pen', idempotencyKey: 'first' };
      await sagas.signalWithStart(cart, 'c', { ...first, transaction });
      for (let sent = 0; sent < 520; sent += 1) await sagas.start(cart, 'c', [], { transaction });
    });
    await place.until(burst);
    await place.clock.run(1_000);
    const receipt = await place.until(sagas.receipt('c', 'first'));
    expect(receipt).toEqual({ status: 'applied' });
  });

  it('counts a resent signal once, across rounds, restarts and runs', async () => {
    const { place, send, sagas } = await shop();
    await send(sagas, 'book', { idempotencyKey: 'k' });
    await send(sagas, 'ink');
    const second = await place.open();
    await place.until(second.signal('c', 'item', 'book', { idempotencyKey: 'k' }));
    await place.until((await send(second, 'checkout')).result());
    await send(second, 'pen');
    const resent = await send(second, 'book', { idempotencyKey: 'k' });
    expect((await place.until(resent.result())).paid).toEqual(['book', 'ink']);
    expect((await place.until((await send(second, 'checkout')).result())).paid).toEqual(['pen']);
  });
});

it('a signal that no run reads starts at most one', async () => {
  let runs = 0;
  const broken = saga('broken')
    .sleep('first', 100)
    .step('fail', {
      run: () => Promise.reject(new NonRetryableError(`failure ${++runs}`)),
      compensate: null,
    })
    .signal('item')
    .continueAsNew(() => null);
  const place = new Fixture({ sagas: [broken] });
  const sagas = await place.open();
  for (const _ of 'abc')
    await place.until(sagas.signalWithStart(broken, 'b', { name: 'item', ...AGAIN }));
  await place.clock.run(60_000);
  expect(runs).toBe(3);
});
