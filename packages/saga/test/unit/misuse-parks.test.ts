/** Mistakes that the package itself detects, and how an operator finishes the sagas that they park. */
import { describe, expect, it } from 'vitest';
import {
  type Definition,
  NonRetryableError,
  replay,
  type SagaContext,
  saga,
} from '../../src/index.ts';
import { Fixture } from './fixture.ts';
import { sharedJournal } from './shared-journal.ts';

type Body = (ctx: SagaContext) => Promise<unknown>;

const date = () => new Date(0);
const down = { run: () => Promise.reject(new Error('503')), retry: { attempts: 1 } };

async function started(definition: Definition) {
  const place = new Fixture({ sagas: [definition] });
  const sagas = await place.open();
  await place.until(sagas.startByName(definition.name, 's'));
  const outcome = (of = sagas) => place.until(of.result('s').catch(({ code }) => code));
  return { place, sagas, outcome, first: await outcome() };
}

describe.each(
  Object.entries<Body>({
    "a step's result": (ctx) => ctx.step('load', { run: date }),
    "a catch's result": (ctx) => ctx.step('load', { ...down, catch: date }),
    "a transaction's result": (ctx) => ctx.transaction('load', { run: date }),
    'an async transaction': (ctx) => ctx.transaction('load', { async run() {} }),
    "a step's report": (ctx) =>
      ctx.step('load', { ...down, run: ({ progress }) => void progress(date()) }),
    attempts: (ctx) => ctx.step('load', { run() {}, retry: { attempts: Infinity } }),
    'a sleep': (ctx) => ctx.sleep(Number.NaN),
    'a time': (ctx) => ctx.sleepUntil(-1),
    'a timeout': (ctx) => ctx.receive('paid', { timeoutMs: Number.NaN }),
    'a child that no worker has': (ctx) =>
      ctx.child(
        'parcel',
        saga('parcel', async () => {}),
        undefined,
      ),
  }),
)('a mistake in %s', (_, mistake) => {
  it('parks, unless the function catches it', async () => {
    const catching: Body = async (ctx) => {
      try {
        await mistake(ctx);
      } catch (cause) {
        throw new RangeError('rejected', { cause });
      }
    };
    const outcomeOf = async (body: Body) => (await started(saga('order', body))).first;
    expect(await outcomeOf(mistake)).toBe('SAGA_PARKED');
    expect(await outcomeOf(catching)).toBe('SAGA_COMPENSATED');
  });
});

it("a step's own error is no misuse, whatever its name", async () => {
  const run = () => Promise.reject(Object.assign(new RangeError('no'), { name: 'ResultError' }));
  const order = saga('order', (ctx) => ctx.step('load', { ...down, run }));
  expect((await started(order)).first).toBe('SAGA_COMPENSATED');
});

describe('steps whose results have parked their saga', () => {
  const release = (result: () => unknown, keys: string[] = []) =>
    saga('order', (ctx) => {
      const run = ({ idempotencyKey }: { idempotencyKey: string }) =>
        keys.push(idempotencyKey) && result();
      const compensate = () => void keys.push('refund');
      return Promise.all([1, 2].map(() => ctx.step('charge', { run, compensate })));
    });

  it('run again under their first keys at each retry', async () => {
    const keys: string[] = [];
    const { place, sagas, outcome } = await started(release(date, keys));
    await place.until(sagas.retry('s'));
    expect(await outcome()).toBe('SAGA_PARKED');
    await place.until(sagas.close());

    const fixed = await place.open({ sagas: [release(() => 'paid', keys)] });
    await place.until(fixed.retry('s'));
    expect(await outcome(fixed)).toEqual(['paid', 'paid']);
    const [first, second] = new Set(keys);
    expect(keys).toEqual([first, second, first, second, first, second]);
  });

  it('can be skipped', async () => {
    const { place, sagas, outcome } = await started(release(date));
    for (const step of ['charge', 'charge#2']) await place.until(sagas.skip('s', step, step));
    expect(await outcome()).toEqual(['charge', 'charge#2']);
  });

  it('are compensated without a result only if an operator insists', async () => {
    const calls: string[] = [];
    const { place, sagas, outcome } = await started(release(date, calls));
    await place.until(sagas.compensate('s'));
    expect([await outcome(), calls.slice(2)]).toEqual(['SAGA_PARKED', []]);

    await place.until(sagas.retry('s'));
    expect([await outcome(), calls.slice(2)]).toEqual(['SAGA_PARKED', ['refund']]);
    await place.until(sagas.skip('s', 'charge'));
    expect([await outcome(), calls.slice(2)]).toEqual(['SAGA_COMPENSATED', ['refund']]);
  });
});

describe('a step whose result was not JSON is compensated once', () => {
  /** @param runs what the step does at each call */
  async function refundsAfter(runs: (() => unknown)[], skippedWith?: string) {
    const refunds: unknown[] = [];
    const order = saga('order', async (ctx) => {
      await ctx.step('charge', {
        run: () => runs.shift()!(),
        compensate: ({ result }) => void refunds.push(result),
      });
      throw new Error('out of stock');
    });
    const { place, sagas, outcome } = await started(order);
    while ((await outcome()) === 'SAGA_PARKED') {
      await place.until(skippedWith ? sagas.skip('s', 'charge', skippedWith) : sagas.retry('s'));
    }
    expect(await outcome()).toBe('SAGA_COMPENSATED');
    return refunds;
  }

  it('with the result of its last run', async () => {
    expect(await refundsAfter([date, date, () => 'ch_1'])).toEqual(['ch_1']);
  });

  it('with the result that an operator has given it', async () => {
    expect(await refundsAfter([date], 'ch_1')).toEqual(['ch_1']);
  });

  it('even if its last run is declined', async () => {
    const decline = () => Promise.reject(new NonRetryableError('declined'));
    expect(await refundsAfter([date, decline])).toEqual([undefined]);
  });
});

it.each([0, 5_000])(
  'an unawaited step that failed %i ms before the pivot can be skipped',
  async (ms) => {
    const order = saga('order', async (ctx) => {
      void ctx.step('analytics', down);
      void ctx.step('audit', down);
      if (ms > 0) await ctx.sleep(ms);
      const sent = await ctx.pivot('ship', { run: () => 'sent' });
      await ctx.sleep(1_000);
      return sent;
    });
    const { place, sagas, outcome } = await started(order);
    for (const step of ['audit', 'analytics']) {
      expect(await outcome()).toBe('SAGA_PARKED');
      await place.until(sagas.skip('s', step));
    }
    expect(await outcome()).toBe('sent');
  },
);

it("a bug in a builder's check waits for a parallel step, and lets no timeout pass", async () => {
  const { join, pass, until } = await sharedJournal();
  const calls: (() => void)[] = [];
  const release = (check: (payload: unknown) => unknown) =>
    saga('order').parallel({
      payment: (branch) => branch.signal('paid', { check, timeoutMs: 500 }),
      parcel: (branch) =>
        branch.step('pack', {
          run: () => new Promise<void>((end) => calls.push(end)),
          compensate: null,
        }),
    });
  const bad = await join([
    release(() => {
      throw new ReferenceError('oops');
    }),
  ]);
  const client = await join([]);
  await until(bad.startByName('order', 's'));
  await until(client.signal('s', 'paid', 7));
  await pass(3);
  calls[0]!();
  await expect(until(bad.result('s'))).rejects.toMatchObject({ code: 'SAGA_PARKED' });

  await until(bad.close());
  await join([release(Number)]);
  await pass(3);
  expect(await until(client.result('s'))).toEqual({ paid: 7 });
  expect(calls).toHaveLength(1);
});

describe('an operation without effect that an operator has performed', () => {
  const parcel = saga('parcel', async () => {});

  async function skipped(kind: string) {
    const undone: unknown[] = [];
    const compensate = ({ result }: { result: unknown }) => void undone.push(result);
    const order = saga('order', async (ctx) => {
      await ctx.step('first', { run: () => 'first', compensate });
      if (kind === 'child') await ctx.child('stock', parcel, undefined, { compensate });
      else await ctx.transaction('stock', { run: date, compensate });
      await ctx.step('last', { run: () => 'last', compensate });
      throw new Error('not paid');
    });
    const { place, sagas, outcome } = await started(order);
    await place.until(sagas.skip('s', 'stock', 'by hand'));
    expect(await outcome()).toBe('SAGA_COMPENSATED');
    return { order, sagas, undone };
  }

  it.each(['transaction', 'child'])('is compensated in its turn: a %s', async (kind) => {
    expect((await skipped(kind)).undone).toEqual(['last', 'by hand', 'first']);
  });

  it('replays without a compensation if an older operator or worker has left that out', async () => {
    const { order, sagas } = await skipped('transaction');
    const ofOldWorker = [];
    for await (const event of sagas.history('s')) {
      if (event.type !== 'compensated' || event.step !== 'stock') ofOldWorker.push(event);
    }
    const ofOldOperator = ofOldWorker.map((event) => {
      const { hasEffect: _, ...rest } = Object(event);
      return rest;
    });
    expect(replay(order, ofOldOperator)).toMatchObject({ ending: 'compensated' });
    expect(replay(order, ofOldWorker)).toEqual(replay(order, ofOldOperator));
  });
});

it('a bad result in a helper that is awaited later can only be compensated', async () => {
  let result: () => unknown = date;
  const order = saga('order', async (ctx) => {
    const loading = (async () => await ctx.step('load', { run: () => result() }))();
    loading.catch(() => {});
    await ctx.sleep(1_000);
    await loading;
  });
  const { place, sagas, outcome } = await started(order);
  result = () => 'fixed';
  await place.until(sagas.retry('s'));
  expect(await outcome()).toBe('SAGA_PARKED');
  await expect(place.until(sagas.skip('s', 'load'))).rejects.toMatchObject({
    code: 'SAGA_NOT_POSSIBLE',
  });
  await place.until(sagas.compensate('s'));
  expect(await outcome()).toBe('SAGA_COMPENSATED');
});
