import { sleep } from '@ds/clock';
import { openJournal } from '@ds/journal';
import { describe, expect, it, vi } from 'vitest';
import { NO_CALLS } from '../../src/core/permits.ts';
import {
  type Definition,
  NonRetryableError,
  type SagaContext,
  type Sagas,
  type StepCall,
  saga,
  type Throttle,
  throttle,
} from '../../src/index.ts';
import { StoreIndex } from '../../src/store/store-index.ts';
import { ThrottleLog } from '../../src/store/throttle-log.ts';
import { errorOf, Fixture } from './fixture.ts';
import { sharedJournal } from './shared-journal.ts';

const perSecond = (limit: number): Throttle => throttle('stripe', { limit, per: 'second' });
const ids = (count: number, prefix = 'o'): string[] =>
  Array.from({ length: count }, (_, n) => `${prefix}${n}`);

/** A service that notes its calls, and a saga that makes one. */
function service({ clock }: Fixture) {
  const calls: { id: string; attempt: number; atMs: number }[] = [];
  const run = ({ sagaId: id, attempt }: StepCall): void =>
    void calls.push({ id, attempt, atMs: clock.now() });
  const order = (limited?: Throttle) =>
    saga('order', (ctx: SagaContext, tenant?: string) => {
      const own = tenant ? limited?.for(tenant) : limited;
      return ctx.pivot('charge', { throttle: own, timeoutMs: 10, retry: { attempts: 1 }, run });
    });
  const busiest = (windowMs = 1_000, from = 0): number => {
    const times = calls.slice(from).map(({ atMs }) => atMs);
    return Math.max(
      ...times.map((to) => times.filter((ms) => ms <= to && ms > to - windowMs).length),
    );
  };
  return { calls, run, order, busiest, called: () => calls.map(({ id }) => id) };
}

async function embedded(limited: Throttle, maxRunning = 4) {
  const place = new Fixture({ sagas: [], maxRunning });
  const stripe = service(place);
  const open = (...sagas: Definition[]) => place.open({ sagas });
  const sagas = await open(stripe.order(limited));
  const start = (on: Sagas, all: string[], tenant?: string, priorityMs = 0) =>
    Promise.all(all.map((id) => on.startByName('order', id, tenant, { priorityMs })));
  return { place, clock: place.clock, open, sagas, start, ...stripe };
}

describe('a throttled call', () => {
  it('waits without an attempt, a timeout or a slot, also through a crash', async () => {
    const { clock, open, sagas, start, order, calls, busiest } = await embedded(perSecond(10), 1);
    await start(sagas, ids(50));
    await clock.run(1_500);
    expect([calls.length, sagas.status().running]).toEqual([20, 0]);

    await open(order(perSecond(10)));
    await clock.run(3_000);
    expect(calls.map(({ attempt }) => attempt)).toEqual(Array(50).fill(1));
    expect(busiest()).toBe(10);
  });

  it('shows as waiting in describe, watch, list and find', async () => {
    const { clock, sagas, start } = await embedded(perSecond(1));
    await start(sagas, ['first', 'second'], 'a b');
    await clock.run(10);
    const waiting = { state: 'waiting', steps: { charge: 'waiting' } };
    const status = { ...waiting, throttled: { charge: 'stripe@1000ms/a%20b' } };
    expect(await sagas.describe('second')).toMatchObject(status);
    for await (const watched of sagas.watch('second')) {
      expect(watched).toMatchObject(status);
      break;
    }
    expect(await sagas.list({ state: 'waiting' })).toMatchObject([{ id: 'second' }]);
    expect((await sagas.find({ state: 'waiting' })).sagas).toMatchObject([{ id: 'second' }]);
  });

  it('goes by priority, also from the far end of a line that is mostly on disk', async () => {
    const { clock, open, sagas, start, order, called } = await embedded(perSecond(100));
    await start(sagas, ids(800));
    await clock.run(500);
    await start(sagas, ['paid'], undefined, 60_000);
    await clock.run(1_000);
    expect(called().indexOf('paid')).toBe(100);

    await start(sagas, ['urgent'], undefined, 60_000);
    await clock.run(10);
    await open(order(perSecond(100)));
    await clock.run(8_000);
    expect([called().indexOf('urgent'), new Set(called()).size]).toEqual([200, 802]);
  });

  it("does not wait for another key's calls", async () => {
    const { clock, sagas, start, called } = await embedded(perSecond(1));
    const long = 'x'.repeat(400);
    await start(sagas, ids(3), `${long}a`);
    await start(sagas, ['other'], `${long}b`);
    await clock.run(10);
    expect(called()).toEqual(['o0', 'other']);
  });

  it('keeps its limit beside a throttle with the same name and a shorter period', async () => {
    const daily = throttle('stripe', { limit: 3, per: 'day' });
    const { clock, open, start, order, run, called } = await embedded(daily);
    const ping = saga('ping', (ctx) => ctx.pivot('ping', { throttle: perSecond(10), run }));
    const sagas = await open(order(daily), ping);
    for (const id of ids(10)) {
      await Promise.all([start(sagas, [id]), sagas.start(ping, `ping of ${id}`)]);
      await clock.run(100_000);
    }
    const pings = called().filter((id) => id.startsWith('ping'));
    expect([called().length - pings.length, pings.length]).toEqual([3, 10]);
  });

  it.each([
    ['a lower limit', perSecond(2), 2],
    ['a higher limit', perSecond(15), 15],
    ['another name', throttle('adyen', { limit: 3, per: 'second' }), 3],
    ['another period', throttle('stripe', { limit: 4, windowMs: 2_000 }), 4],
    ['no throttle', undefined, 15],
  ])('follows a deploy of %s', async (_, deployed, most) => {
    const { place, clock, open, sagas, start, order, calls, busiest } = await embedded(
      perSecond(5),
    );
    await start(sagas, ids(20));
    await clock.run(500);
    await place.until(sagas.close());
    await clock.run(600);
    await open(order(deployed));
    await clock.run(10_000);
    expect([calls.length, busiest(1_000, 5)]).toEqual([20, most]);
  });

  it('that is cancelled is neither made nor compensated, even if it is the pivot', async () => {
    const { clock, open, order, run, called } = await embedded(perSecond(1));
    const hold = saga('hold').step('hold', { throttle: perSecond(1), run, compensate: run });
    const sagas = await open(order(perSecond(1)), hold);
    for (const id of ['first', 'pivot']) await sagas.startByName('order', id);
    await sagas.start(hold, 'step');
    await clock.run(10);
    for (const id of ['pivot', 'step']) await sagas.cancel(id);
    await clock.run(5_000);
    expect(called()).toEqual(['first']);
    for (const id of ['pivot', 'step'])
      expect((await sagas.describe(id)).ending).toBe('compensated');
  });

  it('does not hide that its saga is parked, and is made all the same after a restart', async () => {
    const { clock, open, run, called } = await embedded(perSecond(1));
    const label = { retry: { attempts: 1 }, run: () => Promise.reject(new Error('no address')) };
    const parcel = saga('parcel', async (ctx) => {
      await ctx.pivot('charge', { throttle: perSecond(1), run });
      await Promise.all([
        ctx.step('label', label),
        ctx.step('mail', { throttle: perSecond(1), run }),
      ]);
    });
    const sagas = await open(parcel);
    await sagas.start(parcel, 'p');
    await clock.run(100);
    expect(await sagas.list({ state: 'parked' })).toMatchObject([{ id: 'p' }]);

    await open(parcel);
    await clock.run(2_000);
    expect(called()).toEqual(['p', 'p']);
  });

  it('may be a retry or a compensation', async () => {
    const { clock, open, run, calls, busiest } = await embedded(perSecond(2));
    const flaky = (call: StepCall): void => {
      run(call);
      if (call.attempt === 1) throw new Error('busy');
    };
    const refund = saga('refund', async (ctx) => {
      const retry = { initialMs: 1 };
      await ctx.step('hold', { throttle: perSecond(2), retry, run: flaky, compensate: flaky });
      throw new NonRetryableError('no stock');
    });
    const sagas = await open(refund);
    for (const id of ids(3)) await sagas.start(refund, id);
    await clock.run(20_000);
    expect([calls.length, busiest()]).toEqual([12, 2]);
  });

  it('keeps its turn while long steps fill the slots', async () => {
    const { clock, open, order, called } = await embedded(perSecond(1), 1);
    const run = () => new Promise<void>((resolve) => clock.setTimer(10_000, resolve));
    const long = saga('long', (ctx) => ctx.step('work', { run }));
    const sagas = await open(order(perSecond(1)), long);
    for (const id of ids(3, 'long')) await sagas.start(long, id);
    await sagas.startByName('order', 'o');
    await clock.run(10_100);
    expect(called()).toEqual(['o']);
  });
});

it("a throttled fan-out's history grows linearly", async () => {
  const { clock, open, run, busiest } = await embedded(perSecond(20));
  const mails = saga('mails', (ctx, count: number) =>
    Promise.all(ids(count).map(() => ctx.step('mail', { throttle: perSecond(20), run }))),
  );
  const sagas = await open(mails);
  const lengths: number[] = [];
  for (const count of [30, 300]) {
    await sagas.start(mails, `m${count}`, count);
    await clock.run(20_000);
    expect((await sagas.describe(`m${count}`)).ending).toBe('completed');
    lengths.push(JSON.stringify(await Array.fromAsync(sagas.history(`m${count}`))).length);
  }
  expect(busiest()).toBe(20);
  expect(lengths[1]! / lengths[0]!).toBeLessThan(11);
});

it('idle keys leave nothing behind, also those of a worker that has crashed', async () => {
  const { place, journal, join, until } = await sharedJournal();
  const order = service(place).order(perSecond(5));
  const first = await join([order], { leaseMs: 15_000 });
  await until(Promise.all(ids(20).map((id) => first.start(order, id, id))));
  await place.clock.run(100);
  const left = async (): Promise<string[]> => {
    const records = (await Array.fromAsync(journal.read({ category: 'saga-receipt' }))).flat();
    return records
      .filter(({ type }) => /^(permits|throttle)$/.test(type))
      .map(({ stream }) => stream);
  };
  expect(new Set(await left()).size).toBe(21);

  first.kill();
  await place.clock.run(120_000);
  const plain = saga('plain', () => 'done');
  await until((await join([plain])).start(plain, 'p'));
  await place.clock.run(100);
  expect(await left()).toEqual([]);
});

it('keys with a long period do not keep the idle keys behind them stored', async () => {
  const { place, journal } = await sharedJournal();
  const log = new ThrottleLog(journal, place.clock, (error) => expect.unreachable(String(error)));
  const write = (name: string, periodMs: number) =>
    log.write(name, 0, { ...NO_CALLS, idleAtMs: place.clock.now() + periodMs });
  await place.until(
    Promise.all([...ids(1_000).map((id) => write(id, 1e9)), write('brief', 1_000)]),
  );
  for (let sweeps = 0; sweeps < 3; sweeps += 1) {
    log.sweepIfDue();
    await place.clock.run(70_000);
  }
  const kept = (await Array.fromAsync(journal.read({ category: 'saga-receipt' }))).flat();
  expect(kept.filter(({ type }) => type === 'permits')).toHaveLength(1_000);
});

it.each([false, true])(
  'priorities count among more keys than are in memory (restart: %s)',
  async (restarts) => {
    const { clock, open, run, called } = await embedded(perSecond(1), 1);
    const slowly = async (call: StepCall) => {
      run(call);
      await sleep(clock, 100);
    };
    const mail = saga('mail', (ctx) =>
      ctx.step('send', { throttle: perSecond(1).for(ctx.sagaId), run: slowly }),
    );
    const sagas = await open(mail);
    for (const id of ids(600)) await sagas.start(mail, id);
    await sagas.start(mail, 'paid', undefined, { priorityMs: 60_000 });
    if (restarts) await open(mail);
    await clock.run(1_000);
    expect(called()).toContain('paid');
  },
);

it('a worker neither reads nor writes while keys only wait, also after a restart', async () => {
  const daily = throttle('mail', { limit: 1, per: 'day' });
  const { place, clock, open, sagas, start, order, calls } = await embedded(daily);
  for (const user of ids(300)) await start(sagas, [`${user}-a`, `${user}-b`], user);
  await clock.run(10_000);
  expect(calls).toHaveLength(300);

  await open(order(daily));
  await clock.run(10_000);
  const spies = (['write', 'range', 'get'] as const).map((name) => vi.spyOn(place.store, name));
  await clock.run(86_000_000);
  for (const spy of spies) expect(spy).not.toHaveBeenCalled();
  vi.restoreAllMocks();
  await clock.run(1_000_000);
  expect(calls).toHaveLength(600);
});

describe('workers that share a throttle', () => {
  async function workers(limited: Throttle) {
    const shared = await sharedJournal();
    const stripe = service(shared.place);
    const order = stripe.order(limited);
    const join = () => shared.join([order], { leaseMs: 3_000 });
    return {
      ...shared,
      ...stripe,
      order,
      clock: shared.place.clock,
      a: await join(),
      b: await join(),
    };
  }

  it('let a priority in one of them overtake the backlog of the other', async () => {
    const { a, b, order, clock, until, called, busiest } = await workers(perSecond(4));
    await until(Promise.all(ids(40).map((id) => a.start(order, id))));
    await clock.run(1_500);
    const paid = ids(8, 'paid');
    await until(
      Promise.all(paid.map((id) => b.start(order, id, undefined, { priorityMs: 60_000 }))),
    );
    await clock.run(15_000);
    expect(called().findLastIndex((id) => paid.includes(id))).toBeLessThan(8 + 8 + 2);
    expect([called().length, busiest()]).toEqual([48, 4]);
  });

  it('make no burst after an outage', async () => {
    const { a, b, order, clock, until, called, busiest } = await workers(perSecond(4));
    await until(Promise.all(ids(30).map((id, n) => [a, b][n % 2]!.start(order, id))));
    await clock.run(1_500);
    const reconnects = [a.cutOff(), b.cutOff()];
    await clock.run(10_000);
    for (const reconnect of reconnects) reconnect();
    await clock.run(15_000);
    expect([new Set(called()).size, busiest()]).toEqual([30, 4]);
  });

  it('lose no permit to one that closes while its saga waits for a slot', async () => {
    const { place, join, until } = await sharedJournal();
    const { order, called } = service(place);
    const daily = order(throttle('mail', { limit: 1, per: 'day' }));
    const long = saga('long', (ctx) => ctx.step('work', { run: () => new Promise(() => {}) }));
    const full = await join([daily, long], { maxRunning: 1 });
    await until(full.start(long, 'long').then(() => full.start(daily, 'o')));
    await place.clock.run(100);
    await until(full.close({ graceMs: 0 }));
    await join([daily]);
    await place.clock.run(1_000);
    expect(called()).toEqual(['o']);
  });
});

describe('a throttle is refused', () => {
  const step = { run() {}, compensate: null };

  it.each([{ limit: 1 }, { limit: 1, per: 'day', windowMs: 5 }] as const)('with %o', (options) => {
    expect(() => throttle('stripe', options)).toThrow('exactly one period');
  });

  it('for a missing key', () => {
    expect(() => perSecond(1).for(undefined as never)).toThrow('the key');
  });

  it("in a builder's version that was first used without it", async () => {
    const place = new Fixture({ sagas: [saga('order').step('charge', step)] });
    await place.open();
    const sagas = [saga('order').step('charge', { ...step, throttle: perSecond(1) })];
    expect((await errorOf(place.open({ sagas }))).code).toBe('SAGA_DEFINITION_CHANGED');
  });

  it("with an index of the user's own", async () => {
    const place = new Fixture({ sagas: [] });
    const journal = await openJournal({ store: place.store, clock: place.clock });
    const index = Object.assign(new StoreIndex(place.store), { lines: undefined });
    const builder = saga('builder').step('charge', { ...step, throttle: perSecond(1) });
    await expect(place.open({ journal, index, sagas: [builder] })).rejects.toThrow('pass no index');

    const sagas = await place.open({ journal, index, sagas: [service(place).order(perSecond(1))] });
    await expect((await sagas.startByName('order', 'o')).result()).rejects.toThrow('pass no index');
  });
});
