// Effects, signals and reports that a saga could lose without a word.
import { ManualClock } from '@ds/clock/memory';
import { describe, expect, it, vi } from 'vitest';
import {
  NonRetryableError,
  openMemorySagas,
  type RunStatus,
  type SagaContext,
  saga,
} from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

describe('a child whose steps have compensations', () => {
  const line = saga('line', (ctx) => ctx.step('reserve', { run: () => 'r-7', compensate() {} }));
  const decline = () => Promise.reject(new NonRetryableError('declined'));
  const orderWith = (options?: {
    compensate: ((call: { result?: string | undefined }) => unknown) | null;
  }) =>
    saga('order', async (ctx) => {
      await ctx.child('tea', line, undefined, options);
      await ctx.pivot('charge', { run: decline });
    });

  async function parked() {
    const order = orderWith();
    const place = new Fixture({ sagas: [order, line] });
    const sagas = await place.open();
    const error = await errorOf(place.until(sagas.start(order, 'o').then((run) => run.result())));
    expect(error).toMatchObject({ code: 'SAGA_PARKED' });
    expect(error.message).toContain("the child 'tea' has completed");
    return { place, sagas };
  }

  it('parks its parent, and is undone by a compensate that is deployed afterwards', async () => {
    const { place } = await parked();
    const compensate = vi.fn();
    const sagas = await place.open({ sagas: [orderWith({ compensate }), line] });
    await place.until(sagas.retry('o'));
    expect((await errorOf(place.until(sagas.result('o')))).code).toBe('SAGA_COMPENSATED');
    expect(compensate).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ result: 'r-7' }));
  });

  it('keeps its effects under code that passes null', async () => {
    const { place } = await parked();
    const order = orderWith({ compensate: null });
    const sagas = await place.open({ sagas: [order, line] });
    await place.until(Promise.all([sagas.retry('o'), sagas.start(order, 'new')]));
    for (const id of ['o', 'new']) {
      expect((await errorOf(place.until(sagas.result(id)))).code).toBe('SAGA_COMPENSATED');
    }
  });

  it('is not reported as undone by a compensation that has nothing to undo it with', async () => {
    const { place, sagas } = await parked();
    await place.until(sagas.compensate('o'));
    expect((await errorOf(place.until(sagas.result('o')))).message).toContain('nothing undoes');
    await place.until(sagas.skip('o', 'tea'));
    expect((await errorOf(place.until(sagas.result('o')))).code).toBe('SAGA_COMPENSATED');
  });

  it('is not reported as undone if it completes while its parent is cancelling it', async () => {
    const { promise: answered, resolve: answer } = Promise.withResolvers<void>();
    const slow = saga('slow', (ctx) =>
      ctx.step('reserve', { run: () => answered, compensate() {} }),
    );
    const order = saga('order', (ctx) =>
      Promise.all([
        ctx.child('tea', slow, undefined),
        ctx.step('check', { run: () => answered.then(decline) }),
      ]),
    );
    const place = new Fixture({ sagas: [order, slow] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(order, 'o'));
    await place.clock.run(1);
    answer();
    const error = await errorOf(place.until(run.result()));
    expect((await sagas.describe('o/tea')).ending).toBe('completed');
    expect(error.message).toContain('nothing undoes');
  });

  const timeOut = () => Promise.reject(new Error('timed out'));
  const inDoubt = { run: timeOut, compensate() {}, retry: { attempts: 1 } };
  const ignore = (): null => null;
  const reserve = (ctx: SagaContext) => ctx.step('reserve', { run() {}, compensate() {} });
  const halfDone = saga('half-done', async (ctx, isLast: boolean = false) => {
    if (isLast) throw new Error('no stock');
    return ctx.continueAsNew(true);
  });

  it.each([
    ['has caught a timeout', 'SAGA_PARKED', (ctx) => ctx.step('s', inDoubt).catch(ignore)],
    ['has used a fallback', 'SAGA_PARKED', (ctx) => ctx.step('s', { ...inDoubt, catch: ignore })],
    [
      'has caught the failure of a child with effects',
      'SAGA_PARKED',
      (ctx) => ctx.child('c', halfDone, false, { compensate() {} }).catch(ignore),
    ],
    [
      'has passed a pivot since',
      'SAGA_PARKED',
      (ctx) => reserve(ctx).then(() => ctx.pivot('confirm', { run() {} })),
    ],
    [
      'has continued as new twice since',
      'SAGA_PARKED',
      async (ctx, round = 1) => {
        if (round === 1) await reserve(ctx);
        return round < 3 ? ctx.continueAsNew(round + 1) : 'done';
      },
    ],
    [
      'has reached none of them in any round',
      'SAGA_COMPENSATED',
      async (ctx, round = 1) =>
        round < 2 ? ctx.continueAsNew(2) : ctx.pivot('mail', { run() {} }),
    ],
    [
      'has only caught a refusal',
      'SAGA_COMPENSATED',
      (ctx) => ctx.step('s', { ...inDoubt, run: decline }).catch(ignore),
    ],
  ] satisfies [string, string, (ctx: SagaContext, round?: number) => Promise<unknown>][])(
    'and which %s ends its parent with %s',
    async (_, code, body) => {
      const child = saga(
        'child',
        (ctx: SagaContext, round?: number): Promise<unknown> =>
          (body as (...args: unknown[]) => Promise<unknown>)(ctx, round),
      );
      const order = saga('order', async (ctx) => {
        await ctx.child('tea', child, undefined);
        await ctx.pivot('charge', { run: decline });
      });
      const place = new Fixture({ sagas: [order, child, halfDone] });
      const run = await place.until((await place.open()).start(order, 'o'));
      expect((await errorOf(place.until(run.result()))).code).toBe(code);
    },
  );

  it('parks its parent also if an operator has performed such a step', async () => {
    const run = (): Promise<never> => Promise.reject(new ReferenceError('stock is not defined'));
    const child = saga('child').step('reserve', { ...inDoubt, run });
    const order = saga('order', (ctx) => ctx.child('tea', child, undefined));
    const place = new Fixture({ sagas: [order, child] });
    const sagas = await place.open();
    await place.until(sagas.start(order, 'o'));
    await place.clock.run(1);
    await place.until(sagas.skip('o/tea', 'reserve'));
    expect((await errorOf(place.until(sagas.result('o')))).message).toContain("the child 'tea'");
  });

  it("needs no compensate after its parent's pivot", async () => {
    const final = saga('final', async (ctx) => {
      await ctx.step('reserve', { run() {}, compensate() {} });
      await ctx.pivot('ship', { run() {} });
    });
    const order = saga('order', async (ctx) => {
      await ctx.child('first', final, undefined, { compensate: null });
      await ctx.pivot('charge', { run() {} });
      return ctx.child('second', line, undefined);
    });
    await using sagas = await openMemorySagas({ sagas: [order, line, final] });
    expect(await (await sagas.start(order, 'o')).result()).toBe('r-7');
  });
});

it("a signal's key lasts for retentionMs, however many signals follow it", async () => {
  const account = saga('account', async (ctx: SagaContext, balance: number = 0) => {
    const { name } = (await ctx.receive(['paid', 'close']))!;
    return name === 'close' ? balance : ctx.continueAsNew(balance + 1);
  });
  const place = new Fixture({ sagas: [account] });
  const sagas = await place.open();
  const pay = (n: number) => sagas.signal('ada', 'paid', 1, { idempotencyKey: `event-${n}` });
  await place.until(sagas.start(account, 'ada'));
  for (let n = 0; n < 700; n += 1) {
    await place.until(pay(n));
    if (n % 100 === 0) await place.clock.run(86_400_000);
  }
  await place.until(pay(0).then(() => sagas.signal('ada', 'close')));
  expect(await place.until(sagas.result('ada'))).toBe(700);
});

describe('signals that a saga has acknowledged and leaves unread', () => {
  const reader = saga('reader', (ctx) => ctx.receive('go'));
  const builder = saga('builder')
    .signal('go')
    .step('fail', {
      run: () => Promise.reject(new NonRetryableError('no')),
      compensate: null,
    });

  it.each([
    ['ends', reader, 3, '3 signals', 'signal'],
    ['is cancelled', reader, 3, '3 signals', 'cancel'],
    ['is a builder that fails', builder.signal('item'), 1, '1 signal', 'signal'],
  ] as const)('are reported if it %s', async (_, definition, count, what, how) => {
    const onProblem = vi.fn();
    const place = new Fixture({ sagas: [definition], onProblem });
    const sagas = await place.open();
    await place.until(sagas.startByName(definition.name, 'o'));
    for (let n = 0; n < count; n += 1) await place.until(sagas.signal('o', 'item'));
    await place.until(sagas[how]('o', 'go'));
    await place.clock.run(1_000);
    expect(onProblem).toHaveBeenCalledExactlyOnceWith(
      expect.stringContaining(`saga 'o' will never read ${what} that it has acknowledged ('item')`),
    );
  });
});

describe('a report', () => {
  it('comes back as a mutable copy, with null for NaN', async () => {
    const job = saga('job', (ctx) =>
      ctx.step('copy', {
        async run({ progress, lastProgress }) {
          await progress({ page: 1, share: Number.NaN });
          (await lastProgress<{ page: number }>())!.page += 1;
          return lastProgress();
        },
      }),
    );
    await using sagas = await openMemorySagas({ sagas: [job] });
    expect(await (await sagas.start(job, 'j')).result()).toEqual({ page: 1, share: null });
  });

  it('that cannot be stored does not throw, but aborts and fails its attempt', async () => {
    const seen: unknown[] = [];
    const job = saga('job', (ctx) =>
      ctx.step('copy', {
        retry: { attempts: 1 },
        run({ progress, signal }) {
          progress(new Date());
          seen.push(signal.aborted);
        },
      }),
    );
    await using sagas = await openMemorySagas({ sagas: [job] });
    await expect((await sagas.start(job, 'j')).result()).rejects.toThrow('progress: the value');
    expect(seen).toEqual([true]);
  });

  it('of each of many parallel steps is stored in a few shared records', async () => {
    const clock = new ManualClock();
    const job = saga('job', (ctx) => {
      const step = (n: number) =>
        ctx.step(`file-${n}`, {
          async run({ progress }) {
            progress(0);
            await new Promise<void>((resolve) => clock.setTimer(100 + n / 50, resolve));
            await progress(1);
            await new Promise<void>((resolve) => clock.setTimer(1_000, resolve));
          },
        });
      return Promise.all(Array.from({ length: 300 }, (_, n) => step(n)));
    });
    const place = new Fixture({ sagas: [job], clock });
    const sagas = await place.open();
    await sagas.start(job, 'j');
    const write = vi.spyOn(place.store, 'write');
    await clock.run(500);
    expect(Object.values((await sagas.describe('j')).stepProgress!)).toEqual(Array(300).fill(1));
    expect(write.mock.calls.length).toBeLessThan(10);
  });
});

it('a function may return Promise.all of steps without results', async () => {
  const notify = saga('notify', (ctx) =>
    Promise.all(['ada', 'bob'].map((user) => ctx.step(user, { run() {} }))),
  );
  await using sagas = await openMemorySagas({ sagas: [notify] });
  expect(await (await sagas.start(notify, 'n')).result()).toEqual([null, null]);
});

it("a long saga's statuses stay as they were, in whatever order a watcher reads them", async () => {
  const gates = Array.from({ length: 3 }, () => Promise.withResolvers<void>());
  const batch = saga('batch', async (ctx) => {
    for (let row = 0; row < 153; row += 1) {
      await ctx.step('row', { run: () => gates[row - 150]?.promise.then(() => row) ?? row });
    }
  });
  await using sagas = await openMemorySagas({ sagas: [batch] });
  await sagas.start(batch, 'b');
  await vi.waitFor(async () => expect((await sagas.describe('b')).steps).toHaveProperty('row#151'));

  const pairs: [RunStatus, RunStatus][] = [];
  for await (const status of sagas.watch('b')) {
    pairs.push([status, await sagas.describe('b')]);
    gates[pairs.length - 1]?.resolve();
  }
  for (const at of [1, 2, 0, 3]) expect(pairs[at]![0]).toEqual(pairs[at]![1]);
});

describe('sagas in memory replay as a restart would', () => {
  it.each(['signal', 'cancel'] as const)('before a %s undoes them', async (how) => {
    const released: unknown[] = [];
    const held = Promise.withResolvers<void>();
    const order = saga('order', async (ctx) => {
      let reservation: string | undefined;
      const compensate = () => released.push(reservation);
      await ctx.step('reserve', { run: () => (reservation = 'r-7'), compensate });
      await ctx.step('hold', { run: () => held.promise });
      throw new Error('not paid');
    });
    await using sagas = await openMemorySagas({ sagas: [order] });
    const run = await sagas.start(order, 'o');
    await sagas[how]('o', 'stop');
    held.resolve();
    await errorOf(run.result());
    expect(released).toEqual([undefined]);
  });

  it('but a long one only a few times', async () => {
    let runs = 0;
    const batch = saga('batch', async (ctx) => {
      runs += 1;
      for (let row = 0; row < 600; row += 1) await ctx.step('row', { run() {} });
    });
    await using sagas = await openMemorySagas({ sagas: [batch] });
    await (await sagas.start(batch, 'b')).result();
    expect(runs).toBeLessThan(40);
  });
});
