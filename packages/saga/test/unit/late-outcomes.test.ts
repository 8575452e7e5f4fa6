// A function that returns while its steps or children are still running.
import { setTimeout as sleep } from 'node:timers/promises';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import {
  NonRetryableError,
  openMemorySagas,
  openSagas,
  replayFunction,
  type SagaContext,
  saga,
} from '../../src/index.ts';

type Body = (ctx: SagaContext, log: string[]) => unknown;

const refuse = () => Promise.reject(new NonRetryableError('sold out'));
const bad = (ctx: SagaContext) => ctx.step('bad', { run: () => sleep(20).then(refuse) });
const slow = (ctx: SagaContext) => ctx.step('slow', { run: () => sleep(20) });
const quick = (ctx: SagaContext) => ctx.step('quick', { run() {} });
const failing = async (ctx: SagaContext) => void (await bad(ctx));
const ship = (ctx: SagaContext, log: string[]) => ctx.step('ship', { run: () => log.push('ship') });
const twoSteps: Body = async (ctx, log) => {
  await slow(ctx);
  await ship(ctx, log);
};
const later: Body = async (ctx, log) => {
  await ctx.sleep(1e6);
  await ship(ctx, log);
};
const child = saga('child', (ctx) => bad(ctx));

async function begin(body: Body) {
  const log: string[] = [];
  const order = saga('order', async (ctx) => {
    await body(ctx, log);
    return 'done';
  });
  const sagas = await openMemorySagas({ sagas: [order, child] });
  const run = await sagas.start(order, 'o');
  return { log, order, sagas, run, [Symbol.asyncDispose]: () => sagas.close() };
}

it.each<[string, Body, string]>([
  ['a dropped step fails', (ctx) => void bad(ctx), "'bad' has failed"],
  ['a dropped child fails', (ctx) => void ctx.child('kid', child, undefined), "'kid' has failed"],
  ['a dropped pivot is refused', (ctx) => void ctx.pivot('pay', { run: refuse }), "'pay' has"],
  ['a dropped helper fails', (ctx) => void failing(ctx), 'sold out'],
  [
    "a dropped helper's step fails together with the function's last",
    (ctx) => [quick(ctx), ctx.step('pay', { run: refuse }).then(() => 1)][0],
    'sold out',
  ],
  [
    "a dropped helper's failure leads to a step in its finally block",
    (ctx, log) => void failing(ctx).finally(() => ship(ctx, log)),
    'sold out',
  ],
  [
    "a dropped step's failure leads to a step in its place",
    (ctx, log) => void bad(ctx).catch(() => ship(ctx, log)),
    'sold out',
  ],
  [
    'that step is dropped too',
    (ctx, log) => void bad(ctx).catch(() => void ship(ctx, log)),
    'sold out',
  ],
  [
    'a dropped helper would sleep after a failure',
    (ctx) => void bad(ctx).catch(() => ctx.sleep(10)),
    'sold out',
  ],
  [
    'a dropped helper would clean up after a failure and a success',
    (ctx) => {
      const later = ctx.step('later', { run: () => sleep(60) });
      void Promise.allSettled([bad(ctx), later]).then(() => quick(ctx));
    },
    'sold out',
  ],
  ['a dropped helper has another step', (ctx, log) => void twoSteps(ctx, log), "'ship' was"],
  ['a dropped helper is asleep', (ctx, log) => void later(ctx, log), "'ship' was"],
  [
    "a dropped helper is asleep at the function's last step",
    (ctx, log) => [later(ctx, log), slow(ctx)][1],
    "'ship' was",
  ],
  [
    'a dropped helper checks the time after its sleep',
    (ctx, log) => {
      const dueMs = ctx.now() + 1e6;
      void ctx.sleepUntil(dueMs).then(async () => ctx.now() > dueMs && (await ship(ctx, log)));
    },
    "'ship' was",
  ],
  ['a dropped deadline throws', (ctx) => void ctx.sleep(1e6).then(refuse), 'waits were cut short'],
  [
    "a dropped helper's failure waits for a sleep in its finally block",
    (ctx) => [ctx.step('pay', { run: refuse }).finally(() => ctx.sleep(1e6)), slow(ctx)][1],
    'sold out',
  ],
  [
    "only a race's sleeping loser would notice a failure",
    (ctx) => {
      const failure = bad(ctx);
      return Promise.race([ctx.sleep(1e6).then(() => failure), quick(ctx)]);
    },
    "it must not end, because 'bad' has failed",
  ],
  [
    'a dropped helper waits for a signal',
    (ctx, log) => void ctx.receive('go').then(() => ship(ctx, log)),
    "'go' was",
  ],
  [
    "a dropped helper's step ends together with the function's",
    (ctx, log) => [quick(ctx), quick(ctx).then(() => ship(ctx, log))][0],
    "'ship' was",
  ],
  [
    'a dropped helper has a patch',
    (ctx, log) => void slow(ctx).then(async () => ctx.patched('ship') && (await ship(ctx, log))),
    "'ship' was",
  ],
  [
    'a microtask asks for a step',
    (ctx, log) => void slow(ctx).then(() => queueMicrotask(() => ship(ctx, log))),
    "'ship' was",
  ],
  [
    'a helper ignores every rejection',
    (ctx) =>
      void (async () => {
        for (;;) await slow(ctx).catch(() => {});
      })(),
    'more than 10000 operations',
  ],
  [
    'one helper fails while another has work left',
    (ctx, log) => void [twoSteps(ctx, log), failing(ctx)],
    "such as an async helper's: sold out",
  ],
])('a saga parks if %s', async (_, body, reason) => {
  await using started = await begin(body);
  await expect(started.run.result()).rejects.toMatchObject({
    code: 'SAGA_PARKED',
    message: expect.stringContaining(reason),
  });
  expect(started.log).toEqual([]);
});

it.each<[string, Body]>([
  ['a dropped step that succeeds', (ctx) => void slow(ctx)],
  ['an optional step', (ctx) => void bad(ctx).catch(() => {})],
  ['an optional helper', (ctx) => void failing(ctx).catch(() => {})],
  ['a step that lost a race', (ctx) => Promise.race([bad(ctx), quick(ctx)])],
  ['a helper that lost a race', (ctx, log) => Promise.race([twoSteps(ctx, log), quick(ctx)])],
  [
    'an optional helper that begins two steps at once',
    (ctx, log) =>
      void slow(ctx)
        .then(() => Promise.all([quick(ctx), ship(ctx, log)]))
        .catch(() => {}),
  ],
  [
    'an optional failure and another optional helper',
    (ctx, log) => void Promise.allSettled([bad(ctx), twoSteps(ctx, log)]),
  ],
  ['an optional helper that is asleep', (ctx, log) => void Promise.allSettled([later(ctx, log)])],
  [
    'a helper that lost a race in its sleep',
    (ctx, log) => Promise.race([later(ctx, log), slow(ctx)]),
  ],
  ['a timeout that lost a race', (ctx) => Promise.race([ctx.sleep(1e6).then(refuse), slow(ctx)])],
  [
    'a reminder that is no longer due',
    async (ctx, log) => {
      let isDone = false;
      void ctx.sleep(1e6).then(async () => isDone || (await ship(ctx, log)));
      await slow(ctx);
      isDone = true;
    },
  ],
  [
    'a helper whose shorter sleep wins',
    (ctx, log) =>
      void Promise.race([ctx.sleep(2e6).then(() => true), ctx.sleep(1e6)]).then(
        async (isDue) => isDue && (await ship(ctx, log)),
      ),
  ],
  ['a receive that nothing awaits', (ctx) => void ctx.receive('go')],
  ['an optional helper that waits for a signal', (ctx) => void ctx.receive('go').catch(() => {})],
  ['a helper that reads the time', (ctx) => void slow(ctx).then(() => ctx.now())],
  ['a sleep that nothing awaits', (ctx) => void slow(ctx).then(() => void ctx.sleep(1e6))],
  [
    'an optional helper that continues after a failure',
    (ctx, log) =>
      void bad(ctx)
        .catch(() => ship(ctx, log))
        .catch(() => {}),
  ],
])('a saga completes beside %s', async (_, body) => {
  await using started = await begin(body);
  const { run, log, order, sagas } = started;
  expect([await run.result(), log]).toEqual(['done', []]);

  // The previous release would reject a second turn with an end.
  const history = [];
  for await (const event of sagas.history('o')) history.push(event);
  expect(history.filter((event) => event.type === 'turn' && event.end)).toHaveLength(1);
  expect(await replayFunction(order, history)).toMatchObject({ ending: 'completed' });
});

it.each<[string, Body]>([
  ['without', (ctx) => void failing(ctx)],
  ['with', (ctx) => void failing(ctx).catch(() => quick(ctx))],
])('%s a fallback step, a retry parks it again, and a skip lets it end', async (_, body) => {
  await using started = await begin(body);
  const { run, sagas } = started;
  await expect(run.result()).rejects.toThrow('it must not end');
  await sagas.retry('o');
  await expect(sagas.result('o')).rejects.toThrow('it must not end');
  await sagas.skip('o', 'bad');
  expect(await sagas.result('o')).toBe('done');
});

it.each<[string, Body, string]>([
  ['the same code', (ctx) => void failing(ctx), 'SAGA_PARKED'],
  ['code that awaits the failure too late', failing, 'SAGA_PARKED'],
  ['code that catches it', (ctx) => void failing(ctx).catch(() => {}), 'done'],
  ['code that awaits and ignores it', (ctx) => failing(ctx).catch(() => {}), 'done'],
  ['code that reacts with a step', (ctx) => failing(ctx).catch(() => quick(ctx)), 'SAGA_PARKED'],
  ['code that then sleeps', (ctx) => failing(ctx).catch(() => ctx.sleep(1)), 'SAGA_PARKED'],
  ['code that has another result', (ctx) => failing(ctx).catch(() => 'unpaid'), 'SAGA_PARKED'],
])('a restart with %s decides again', async (_, deployed, expected) => {
  const store = new MemoryStore();
  const outcomes = [];
  for (const body of [(ctx: SagaContext) => void failing(ctx), deployed]) {
    const order = saga('order', async (ctx) => (await body(ctx, [])) ?? 'done');
    await using sagas = await openSagas({ store, sagas: [order] });
    if (outcomes.length === 0) await sagas.start(order, 'o');
    // The worker may have retried it already.
    else await sagas.retry('o').catch(({ code }) => expect(code).toBe('SAGA_NOT_POSSIBLE'));
    outcomes.push(await sagas.result('o').catch(({ code }) => code));
  }
  expect(outcomes).toEqual(['SAGA_PARKED', expected]);
});

it.each<[string, Body, string]>([
  ['a catch', (ctx, log) => void Promise.allSettled([twoSteps(ctx, log)]), 'done'],
  ['an await', twoSteps, 'SAGA_PARKED'],
  [
    'an await that ignores errors',
    async (ctx, log) => void (await Promise.allSettled([twoSteps(ctx, log)])),
    'SAGA_PARKED',
  ],
])(
  'after a dropped helper has parked it, a deploy of %s runs no step',
  async (_, fixed, expected) => {
    const [store, log] = [new MemoryStore(), []];
    const define = (body: Body) => saga('order', async (ctx) => (await body(ctx, log)) ?? 'done');
    const before = define((ctx) => void twoSteps(ctx, log));
    const first = await openSagas({ store, sagas: [before] });
    await expect((await first.start(before, 'o')).result()).rejects.toThrow(
      'catches that rejection',
    );
    await first.close();

    await using second = await openSagas({ store, sagas: [define(fixed)] });
    await second.retry('o').catch(({ code }) => expect(code).toBe('SAGA_NOT_POSSIBLE'));
    expect([await second.result('o').catch(({ code }) => code), log]).toEqual([expected, []]);
  },
);

it('a saga that has returned passes a new patch by', async () => {
  const store = new MemoryStore();
  const waiting = saga('waiting', (ctx) => ctx.receive('go'));
  const before = saga('order', async (ctx) => void ctx.child('kid', waiting, undefined));
  const after = saga('order', async (ctx) => {
    await ctx.child('kid', waiting, undefined);
    if (ctx.patched('survey')) await quick(ctx);
  });
  const first = await openSagas({ store, sagas: [before, waiting] });
  await first.start(before, 'o');
  await vi.waitFor(() => first.describe('o/kid'));
  await first.close();

  await using second = await openSagas({ store, sagas: [after, waiting] });
  await second.signal('o/kid', 'go');
  await expect(second.result('o')).resolves.toBeUndefined();
});

it('an operator can compensate it', async () => {
  await using started = await begin(async (ctx, log) => {
    await ctx.step('reserve', { run() {}, compensate: () => log.push('released') });
    void failing(ctx);
  });
  const { run, sagas, log } = started;
  await expect(run.result()).rejects.toThrow('compensate the saga');
  await sagas.compensate('o');
  await expect(sagas.result('o')).rejects.toMatchObject({ code: 'SAGA_COMPENSATED' });
  expect(log).toEqual(['released']);
});

it.each([
  ['parks', bad, 'SAGA_PARKED'],
  ['continues', slow, 2],
])('a saga that continues as new beside a dropped step %s', async (_, dropped, outcome) => {
  const rounds = saga('rounds', async (ctx, round: number) => {
    if (round === 2) return round;
    void dropped(ctx);
    return ctx.continueAsNew(round + 1);
  });
  await using sagas = await openMemorySagas({ sagas: [rounds] });
  const run = await sagas.start(rounds, 'r', 1);
  expect(await run.result().catch(({ code }) => code)).toBe(outcome);
});
