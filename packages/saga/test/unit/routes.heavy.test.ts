/** The routes of a request, on a model of a cluster. PostgreSQL and `@ds/cluster` run the same suite. */
import { openJournal } from '@ds/journal';
import { World } from '@ds/sim';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Definition, saga } from '../../src/index.ts';
import { Inbox } from '../../src/store/inbox.ts';
import { testRoute } from '../routes.ts';
import { distant } from '../simulation/distant-journal.ts';
import { Outboxes } from '../simulation/outboxes.ts';
import { Fixture } from './fixture.ts';

async function cluster(isInTransaction: boolean) {
  const place = new Fixture({ sagas: [] });
  const { clock } = place;
  const environment = { clock, random: () => 0.5 };
  const embedded = await openJournal({ store: place.store, clock });
  const outboxes = new Outboxes(embedded, environment as never);
  const untilRelayed = vi.fn(outboxes.methods.untilRelayed);
  return {
    outboxes,
    untilRelayed,
    join: (sagas: Definition[], options = {}) => {
      const journal = { ...distant(embedded, environment), ...outboxes.methods, untilRelayed };
      return place.openBeside({ journal, sagas, ...options });
    },
    send: <T>(call: (options: { transaction?: object }) => Promise<T>) =>
      place.until(
        isInTransaction
          ? outboxes.transaction('a', (transaction) => call({ transaction }))
          : call({}),
      ),
    until: <T>(promise: Promise<T>) => place.until(promise),
    skip: (ms: number) => clock.run(ms),
  };
}

function warnings() {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  return warn;
}

describe('directly', () => testRoute(() => cluster(false), 'worker'));
describe('from a client', () => testRoute(() => cluster(false)));
describe('in a transaction', () => testRoute(() => cluster(true)));

describe('a timeout', () => {
  const order = saga('order', (ctx) => ctx.receive('paid', { timeoutMs: 1_000 }));
  const nap = saga('nap', (ctx) => ctx.sleep(10).then(() => ctx.step('wake', { run: () => 1 })));

  it('waits for a store that is down, and holds up no other saga', async () => {
    const { join, send, until, skip, outboxes } = await cluster(true);
    const worker = await join([order, nap], { maxRunning: 1 });
    const run = await until(worker.start(order, 'o'));
    outboxes.stall('a', 30_000);
    await send((options) => worker.signal('o', 'paid', 7, options));
    await skip(2_000);
    await until(worker.start(nap, 'n'));
    await skip(1_000);
    expect(await until(worker.describe('n'))).toMatchObject({ output: 1 });
    expect(await until(run.result())).toBe(7);
  });

  it('does not wait for a store that has never carried a request', async () => {
    const { join, send, until, skip, outboxes } = await cluster(true);
    const worker = await join([order]);
    outboxes.stall('b', 86_400_000);
    await send((options) => worker.start(order, 'o', undefined, options));
    await skip(2_000);
    expect(await until(worker.describe('o'))).toMatchObject({ ending: 'completed' });
  });

  it('and a start do not wait for a flood of requests to another saga', async () => {
    const { join, send, until, skip } = await cluster(true);
    const quick = saga('quick', (ctx) => ctx.receive('paid', { timeoutMs: 1 }));
    const sink = saga('sink', (ctx) => ctx.receive('end'));
    const worker = await join([quick, sink]);
    await until(worker.start(sink, 's'));
    await send(async (options) => {
      for (let n = 0; n < 300; n += 1) await worker.signal('s', 'tick', n, options);
      await worker.signal('s', 'end', null, options);
    });
    await skip(50);
    const run = await send((options) => worker.start(quick, 'q', undefined, options));
    await until(run.result());
    expect(await until(worker.describe('s'))).toMatchObject({ state: 'waiting' });
    await skip(30_000);
    expect(await until(worker.result('s'))).toBeNull();
  });

  const built = saga('order').signal('paid', { timeoutMs: 1_000 });
  const routes = ['worker', 'client', 'transaction'];
  it.each(
    routes.flatMap((route) => [
      [route, order as Definition] as const,
      [route, built as Definition] as const,
    ]),
  )(
    'that waits for a store is not prevented by a late signal of a %s (%#)',
    async (route, definition) => {
      warnings();
      const { join, send, until, skip, outboxes } = await cluster(true);
      const worker = await join([definition]);
      const sender = route === 'client' ? await join([]) : worker;
      for (const id of ['unpaid', 'paid']) await until(worker.startByName('order', id));
      outboxes.stall('a', 20_000);
      await send((options) => worker.signal('paid', 'paid', 'cash', options));
      await skip(5_000);
      for (const id of ['unpaid', 'paid']) {
        const pay = (transaction?: object) => sender.signal(id, 'paid', 'cash', { transaction });
        await until(route === 'transaction' ? outboxes.transaction('b', pay) : pay());
      }
      await skip(20_000);
      for (const id of ['unpaid', 'paid']) {
        const { state, output, results } = (await until(worker.describe(id)))!;
        expect([state, output ?? results?.paid]).toEqual([
          'ended',
          id === 'paid' ? 'cash' : undefined,
        ]);
      }
    },
  );

  it('goes ahead with a warning after a minute, but not past the signals of other stores', async () => {
    const warn = warnings();
    const { join, send, until, skip, outboxes } = await cluster(true);
    const worker = await join([order]);
    await until(
      outboxes.transaction('b', (transaction) =>
        worker.start(order, 'b', undefined, { transaction }),
      ),
    );
    for (const id of ['paid', 'unpaid']) await until(worker.start(order, id));
    outboxes.stall('a', 50_000);
    outboxes.stall('b', 86_400_000);
    await send((options) => worker.signal('paid', 'paid', 7, options));
    await skip(60_000);
    expect(await until(worker.describe('paid'))).toMatchObject({ output: 7 });
    expect(await until(worker.describe('unpaid'))).toMatchObject({ ending: 'completed' });
    expect(warn.mock.calls).toEqual([[expect.stringContaining('unavailable store')]]);
  });

  it('among many that a store has held up is loaded in its turn, as after an outage', async () => {
    const { join, send, until, skip, outboxes } = await cluster(true);
    const worker = await join([order], { maxRunning: 4 });
    await send((options) => worker.start(order, '0', undefined, options));
    outboxes.stall('a', 10_000);
    await until(Promise.all(Array.from({ length: 40 }, (_, at) => worker.start(order, `${at}`))));

    const { refresh } = Inbox.prototype;
    let reading = 0;
    let mostReading = 0;
    const spy = vi.spyOn(Inbox.prototype, 'refresh').mockImplementation(function (this: unknown) {
      mostReading = Math.max(mostReading, ++reading);
      return refresh.call(this).finally(() => reading--);
    });
    onTestFinished(() => spy.mockRestore());
    await skip(14_000);
    expect(await until(worker.list({ state: 'ended' }))).toHaveLength(40);
    expect(mostReading).toBeLessThanOrEqual(8);
  });

  it('that waits for a store does not delay a shutdown', async () => {
    const { join, send, skip, outboxes } = await cluster(true);
    const worker = await join([order]);
    await send((options) => worker.start(order, 'o', undefined, options));
    outboxes.stall('a', 30_000);
    await skip(2_000);
    const closed = vi.fn();
    void worker.close().then(closed);
    await skip(100);
    expect(closed).toHaveBeenCalled();
  });

  it('shares its question to the stores with the others, and a sleep asks none', async () => {
    const { join, until, skip, untilRelayed } = await cluster(true);
    const worker = await join([order, nap]);
    await until((await until(worker.start(nap, 'n'))).result());
    await skip(60_000);
    expect(untilRelayed).not.toHaveBeenCalled();
    const ids = Array.from({ length: 50 }, (_, at) => `${at}`);
    await until(Promise.all(ids.map((id) => worker.start(order, id))));
    await skip(2_000);
    expect(await until(worker.list({ state: 'ended' }))).toHaveLength(51);
    expect(untilRelayed).toHaveBeenCalledTimes(1);
  });
});

it.each(['absent', 'ended', 'running'])(
  'a signal that is too deep to be kept for a saga that is %s is refused, and stops nothing',
  async (id) => {
    warnings();
    const { join, send, until } = await cluster(true);
    const order = saga('order', { signals: { paid: null } }, (ctx) => ctx.receive('paid'));
    const other = await join([saga('other').signal('go')]);
    const owner = await join([order]);
    for (const each of ['ended', 'running']) await until(owner.start(order, each));
    await until(owner.signal('ended', 'paid'));

    const deep = JSON.parse(`${'['.repeat(98)}1${']'.repeat(98)}`);
    await send((options) => other.signal(id, 'x', deep, { ...options, idempotencyKey: 'k' }));
    expect(await until(other.receipt(id, 'k'))).toMatchObject({ status: 'refused' });
    await send((options) => other.signal('running', 'paid', 7, options));
    expect(await until(owner.result('running'))).toBe(7);
  },
);

it("the owner's refusal of a transaction's signal is logged, and rejects its handle", async () => {
  const warn = warnings();
  const { join, send, until } = await cluster(true);
  const cart = saga('cart', { signals: { item: null } }, (ctx) => ctx.receive('item'));
  await join([saga('other').signal('go')]);
  const owner = await join([cart]);
  await until(owner.start(cart, 'c'));
  const run = await send((options) =>
    owner.signalWithStart('cart', 'c', { name: 'x', ...options }),
  );
  await expect(until(run.result())).rejects.toThrow("has no signal 'x'");
  expect(warn.mock.calls).toEqual([[expect.stringContaining("has no signal 'x'")]]);
});

it('a committed signal that was valid on arrival is delivered, however late it is read', async () => {
  const { join, send, until, skip } = await cluster(true);
  let hasExpired = false;
  const verify = (payload: unknown): string => {
    if (hasExpired) throw new Error('the signature has expired');
    return `verified ${payload}`;
  };
  const order = saga('order', { signals: { paid: verify } }, async (ctx) => {
    await ctx.sleep(20_000);
    return ctx.receive('paid', { timeoutMs: 1_000 });
  });
  const workers = [await join([order]), await join([order])];
  const runs = await until(Promise.all(workers.map((worker, at) => worker.start(order, `${at}`))));
  for (const { id } of runs) await send((options) => workers[0]!.signal(id, 'paid', id, options));

  await skip(5_000);
  hasExpired = true;
  await skip(20_000);
  for (const run of runs) expect(await until(run.result())).toBe(`verified ${run.id}`);
});

it('a check that a committed signal passes while its saga is parked is final', async () => {
  warnings();
  const { join, send, until, skip } = await cluster(true);
  let isFixed = false;
  const verify = (token: unknown): string => {
    if (token !== (isFixed ? 'new' : 'old')) throw new Error('the token is not valid now');
    return `verified ${token}`;
  };
  const order = saga('order', { signals: { paid: verify } }, async (ctx) => {
    if (!isFixed) throw new ReferenceError('total is not defined');
    return [await ctx.receive('paid'), await ctx.receive('paid')];
  });
  const worker = await join([order]);
  const run = await until(worker.start(order, 'o'));
  for (const [token, idempotencyKey] of [
    ['forged', 'a'],
    ['old', 'a'],
    ['new', 'b'],
  ] as const) {
    await send((options) => worker.signal('o', 'paid', token, { ...options, idempotencyKey }));
  }
  await skip(2_000);
  isFixed = true;
  await until(worker.retry('o'));
  expect(await until(run.result())).toEqual(['verified old', 'verified new']);
});

describe.each([false, true])('signals that share keys (in transactions: %s)', (isInTransaction) => {
  const even = (payload: unknown): unknown => {
    if (Number(payload) % 2 === 1) throw new Error('odd');
    return payload;
  };
  const list = saga('list', { signals: { item: even, go: null } }, async (ctx) => {
    await ctx.receive('go');
    const items: unknown[] = [];
    while (items.at(-1) !== 100) items.push(await ctx.receive('item'));
    return items.slice(0, -1);
  });

  async function withoutOwner(definition: Definition) {
    warnings();
    const route = await cluster(isInTransaction);
    const first = await route.join([definition]);
    await route.until(first.startByName(definition.name, 's'));
    await route.until(first.close());
    return { ...route, sender: await route.join([saga('other').signal('go')]) };
  }

  it.each([1, 2, 3, 4])(
    'deliver the first valid one of each key, in order: seed %i',
    async (seed) => {
      const { join, send, until, skip, sender } = await withoutOwner(list);
      const random = new World({ seed }).fork('signals');
      const expected = new Map<string, number>();
      for (let sent = 0; sent < 20; sent += 1) {
        if (sent === 4 * seed) await skip(2_000).then(() => join([list]));
        const idempotencyKey = `key ${Math.floor(random() * 5)}`;
        const item = Math.floor(random() * 6);
        if (item % 2 === 0 && !expected.has(idempotencyKey)) expected.set(idempotencyKey, item);
        await send((options) => sender.signal('s', 'item', item, { ...options, idempotencyKey }));
      }
      for (const name of ['item', 'go'])
        await send((options) => sender.signal('s', name, 100, options));

      expect(await until(sender.result('s'))).toEqual([...expected.values()]);
      for (const key of expected.keys()) {
        expect(await until(sender.receipt('s', key))).toEqual({ status: 'applied' });
      }
      const { refusedSignals = [] } = await until(sender.describe('s'));
      expect(refusedSignals.filter(({ reason }) => reason !== 'odd')).toEqual([]);
    },
  );

  it('are refused beyond eight corrections that wait for their check', async () => {
    const single = saga('single', { signals: { item: even } }, (ctx) => ctx.receive('item'));
    const { join, send, until, skip, sender } = await withoutOwner(single);
    const sendItem = (item: number) =>
      send((options) => sender.signal('s', 'item', item, { ...options, idempotencyKey: 'k' }));
    // The last two only repeat earlier ones.
    for (const odd of [1, 3, 5, 7, 9, 11, 13, 15, 17, 1, 17]) await sendItem(odd);
    const error = await sendItem(2).catch((thrown) => thrown);
    await skip(2_000);
    await join([single]);
    const receipt = await until(sender.receipt('s', 'k'));
    expect((error ?? Object(receipt).error).message).toMatch(/has yet to check 9 other signals/);
    await sendItem(2);
    expect(await until(sender.result('s'))).toBe(2);
  });

  it('give each handle the run that reads its key, also if they are sent together', async () => {
    const single = saga('single', { signals: { item: even } }, (ctx) => ctx.receive('item'));
    const { join, send, until, skip, sender } = await withoutOwner(single);
    const sendAll = (idempotencyKey: string, payloads: number[]) =>
      send((options) => {
        const item = { ...options, name: 'item', idempotencyKey, reuseId: true };
        return Promise.all(
          payloads.map((payload) => sender.signalWithStart('single', 's', { ...item, payload })),
        );
      });
    await sendAll('a', [2]);
    const [, corrected] = await sendAll('b', [3, 4]);
    const [, repeated] = await sendAll('c', [6, 8]);
    const results = Promise.all([corrected!.result(), repeated!.result()]);
    await skip(2_000);
    await join([single]);
    expect(await until(results)).toEqual([4, 6]);
  });
});
