/** The inbox: backlogs, receipts, retention, and senders that are not the owner. */
import { describe, expect, it } from 'vitest';
import { MAX_UNREAD } from '../../src/core/inbox-cursor.ts';
import { type Definition, NonRetryableError, saga } from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';
import { sharedJournal } from './shared-journal.ts';

const DAY = 86_400_000;
const number = (payload: unknown): number => {
  if (typeof payload === 'number') return payload;
  throw new TypeError('the amount must be a number');
};

/** Books one entry per round, and then pauses. A negative one ends the run. */
function ledger(pauseMs = 100, { version = 1, name = 'entry' } = {}, booked: number[] = []) {
  const account = saga('account', { version })
    .signal(name, { check: number })
    .step('book', {
      run: ({ results }) => {
        if (results[name]! < 0) throw new NonRetryableError('negative');
        booked.push(results[name]!);
      },
      compensate: null,
    })
    .sleep('pause', pauseMs)
    .continueAsNew(() => {});
  return { booked, account };
}

describe('a signal from a client', () => {
  it('never conflicts with the owner, and is read in order', async () => {
    const { join, until, pass, counts } = await sharedJournal();
    const { booked, account } = ledger(0);
    const [worker, client] = [await join([account]), await join([])];
    await until(worker.start(account, 'a'));
    for (let n = 0; n < 20; n += 1) await until(client.signal('a', 'entry', n));
    await pass(1);
    expect([booked, counts.conflicts]).toEqual([[...Array(20).keys()], 0]);
  });

  it.each([
    ['once', saga('account').signal('entry', { check: number })],
    ['in rounds', ledger().account],
    [
      'as a function',
      saga('account', { signals: { entry: number } }, (ctx) => ctx.receive('entry')),
    ],
  ])('has the receipt of the owner, and a refusal frees its key (read %s)', async (_, account) => {
    const { join, until } = await sharedJournal();
    const [worker, client] = [await join([account]), await join([])];
    await until(worker.start(account as never, 'a'));
    const pay = async (amount: unknown) => {
      await until(client.signal('a', 'entry', amount, { idempotencyKey: 'k' }));
      return until(client.receipt('a', 'k'));
    };
    for (const invalid of ['twelve', 'a dozen']) {
      const error = { message: expect.stringMatching(/must be a number/) };
      expect(await pay(invalid)).toMatchObject({ status: 'refused', error });
    }
    expect(await pay(12)).toEqual({ status: 'applied' });
    // Also after the end, a repetition is no error.
    expect(await pay(13)).toEqual({ status: 'applied' });
    const { results, refusedSignals } = await until(client.describe('a'));
    expect([results.entry ?? 12, refusedSignals?.length]).toEqual([12, 2]);
    expect(await until(client.receipt('a', 'other'))).toBeUndefined();
  });

  it('is found although its notification was lost, and its owner then died', async () => {
    const { join, until, pass } = await sharedJournal();
    const order = saga('order').signal('paid');
    const [first, client] = [await join([order]), await join([])];
    await until(first.start(order, 'o'));
    client.process.drops = (type) => type === 'told';
    await until(client.signal('o', 'paid', 7));
    first.kill();
    expect((await until(client.describe('o'))).unreadSignals).toEqual([{ name: 'paid', count: 1 }]);
    await join([order]);
    await pass(3);
    expect(await until(client.describe('o'))).toMatchObject({ results: { paid: 7 } });
  });

  it('wins against a timeout that passed while no worker ran', async () => {
    const { join, until, pass } = await sharedJournal();
    const order = saga('order').signal('paid', { timeoutMs: 200 });
    const [first, client] = [await join([order]), await join([])];
    await until(first.start(order, 'o'));
    await until(first.close());
    await until(client.signal('o', 'paid', 7));
    await pass(2);
    await join([order]);
    expect(await until(client.result('o'))).toEqual({ paid: 7 });
  });
});

it('the inbox refuses the sender beyond its limit, except for what the saga awaits', async () => {
  const slow = saga('slow')
    .signal('first')
    .signal('mail')
    .continueAsNew(() => {});
  const place = new Fixture({ sagas: [slow] });
  const sagas = await place.open();
  await place.until(sagas.start(slow, 's'));
  const keyed = () => sagas.signal('s', 'mail', 0, { idempotencyKey: 'k' });
  const mail = Array.from({ length: MAX_UNREAD - 1 }, () => sagas.signal('s', 'mail'));
  await place.until(Promise.all([keyed(), ...mail]));
  const error = await errorOf(place.until(sagas.signal('s', 'mail')));
  expect(error.message).toMatch(/has a backlog of 20000 signals; retry later/);
  await place.until(keyed());
  await place.until(sagas.signal('s', 'first'));
  await place.until(sagas.signal('s', 'mail'));
});

describe('unread signals', () => {
  async function withBacklog(...entries: number[]) {
    const { booked, account } = ledger();
    const place = new Fixture({ sagas: [account] });
    const sagas = await place.open();
    await place.until(sagas.start(account, 'a'));
    for (const entry of entries)
      await place.until(sagas.signal('a', 'entry', entry, { idempotencyKey: `k${entry}` }));
    return { booked, account, place, sagas };
  }

  it('are refused when their saga ends, and removed with it', async () => {
    const { booked, account, place, sagas: first } = await withBacklog(1, -1, 2, 3);
    await place.clock.run(1_000);
    expect(await place.until(first.receipt('a', 'k2'))).toMatchObject({ status: 'refused' });
    await place.clock.run(40 * DAY);
    const sagas = await place.open();
    expect((await errorOf(sagas.describe('a'))).code).toBe('SAGA_NOT_FOUND');
    await place.until(sagas.start(account, 'a'));
    await place.until(sagas.signal('a', 'entry', -2));
    await place.clock.run(40 * DAY);
    await place.open();
    expect(booked).toEqual([1]);
    const keys = Array.from(place.store.range(), ({ value }) => new TextDecoder().decode(value));
    expect(keys.filter((each) => /isChecked|"seen"/.test(each))).toEqual([]);
  });

  it('are refused by a cancellation, and a later one with reuseId starts the next run', async () => {
    const { booked, account, place, sagas } = await withBacklog(1, 2, 3);
    const next = { name: 'entry', payload: 4, reuseId: true };
    await place.until(Promise.all([sagas.cancel('a'), sagas.signalWithStart(account, 'a', next)]));
    await place.clock.run(1_000);
    expect(booked).toEqual([1, 4]);
    const receipts = await place.until(
      Promise.all(['k1', 'k2'].map((key) => sagas.receipt('a', key))),
    );
    expect(receipts.map((each) => each?.status)).toEqual(['applied', 'refused']);
    await place.until(sagas.signal('a', 'entry', 2, { idempotencyKey: 'k2' }));
    await place.clock.run(1_000);
    expect(booked).toEqual([1, 4, 2]);
  });

  it.each(['retry', 'skip'])('park a version that lacks their step, until a %s', async (way) => {
    const { booked, account, place } = await withBacklog(1, 2, 3);
    const renamed = ledger(100, { version: 2, name: 'posting' }, booked).account;
    let sagas = await place.open({ sagas: [account, renamed] });
    const error = await errorOf(place.until(sagas.result('a')));
    expect(error.message).toMatch(/version 2 has no step for the unread signal 'entry'/);
    if (way === 'retry') {
      const restored = ledger(100, { version: 3 }, booked).account;
      sagas = await place.open({ sagas: [account, renamed, restored] as Definition[] });
    }
    await place.until(way === 'retry' ? sagas.retry('a') : sagas.skip('a', 'continue as new'));
    await place.clock.run(1_000);
    const { state, refusedSignals = [] } = await place.until(sagas.describe('a'));
    expect([state, booked, refusedSignals[0]?.count]).toEqual(
      way === 'retry' ? ['waiting', [1, 2, 3], undefined] : ['waiting', [1], 2],
    );
  });
});

it.each(['owner', 'client'])(
  'an abandoned run passes a signal on, if the %s abandons it',
  async (who) => {
    const { join, until, pass } = await sharedJournal();
    const seen: unknown[] = [];
    const cart = saga('cart')
      .signal('item')
      .pivot('add', { run: ({ results }) => seen.push(results.item) })
      .step('check', {
        run: () => (seen.length > 1 ? 1 : Promise.reject(new NonRetryableError('no'))),
      })
      .continueAsNew(() => {});
    const [owner, client] = [await join([cart]), await join([])];
    for (const payload of ['a', 'b'])
      await until(owner.signalWithStart(cart, 'c', { name: 'item', payload, reuseId: true }));
    await pass(1);
    await until((who === 'owner' ? owner : client).abandon('c'));
    await pass(1);
    expect(seen).toEqual(['a', 'b']);
  },
);

describe('idempotency keys', () => {
  const run = ({ idempotencyKey }: { idempotencyKey: string }) => idempotencyKey;
  it.each([
    ['a plain start of a builder do not recur', saga('buy').pivot('charge', { run }), false],
    ['a start with reuseId do not recur', saga('buy').pivot('charge', { run }), true],
    ['a function do not recur', saga('buy', (ctx) => ctx.pivot('charge', { run })), false],
  ])('of %s after retention', async (_, buy, reuseId) => {
    const place = new Fixture({ sagas: [buy] });
    const keys = new Set<string>();
    for (const _ of 'ab') {
      const sagas = await place.open();
      const handle = await place.until(sagas.start(buy as never, 'c', null as never, { reuseId }));
      keys.add(JSON.stringify(await place.until(handle.result())));
      expect((await place.until(sagas.describe('c'))).round).toBe(1);
      await place.clock.run(40 * DAY);
    }
    expect(keys.size).toBe(2);
  });
});

it('idle workers take queued sagas from a busy one, and no step runs twice', async () => {
  const { place, join, until, pass } = await sharedJournal();
  const ranIn: string[][] = [[], [], []];
  const workers = ranIn.map((ran) => {
    const run = ({ sagaId }: { sagaId: string }) =>
      new Promise<void>((resolve) => {
        ran.push(sagaId);
        place.clock.setTimer(50, resolve);
      });
    return saga('job').step('work', { run, compensate: null });
  });
  const busy = await join([workers[0]!], { maxRunning: 2 });
  const ids = Array.from({ length: 90 }, (_, n) => `j${n}`);
  await until(Promise.all(ids.map((id) => busy.start(workers[0]!, id))));
  for (const job of workers.slice(1)) await join([job], { maxRunning: 2 });
  await pass(4);
  expect(ranIn.flat().sort()).toEqual(ids.sort());
  expect(Math.min(...ranIn.map(({ length }) => length))).toBeGreaterThan(20);
});
