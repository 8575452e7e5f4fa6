// A function that returns while its steps or children are still running.
import { setTimeout as sleep } from 'node:timers/promises';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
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
      void (async () => {
        await slow(ctx);
        for (const step of [quick(ctx), ship(ctx, log)]) await step;
      })().catch(() => {}),
  ],
  [
    'a helper whose catch has a step',
    (ctx, log) => void Promise.resolve(twoSteps(ctx, log)).catch(() => quick(ctx)),
  ],
  ['a helper that then sleeps', (ctx) => void slow(ctx).then(() => ctx.sleep(1e6))],
  ['a helper that reads the time', (ctx) => void slow(ctx).then(() => ctx.now())],
  [
    'a helper that retries forever',
    (ctx) =>
      void (async () => {
        for (;;) await bad(ctx).catch(() => {});
      })(),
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

it('a retry parks it again, and a skip of the failed step lets it end', async () => {
  await using started = await begin((ctx) => void failing(ctx));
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
])('a restart with %s decides again', async (_, deployed, expected) => {
  const store = new MemoryStore();
  const outcomes = [];
  for (const body of [(ctx: SagaContext) => void failing(ctx), deployed]) {
    const order = saga('order', async (ctx) => {
      await body(ctx, []);
      return 'done';
    });
    await using sagas = await openSagas({ store, sagas: [order] });
    if (outcomes.length === 0) await sagas.start(order, 'o');
    // The worker may have retried it already.
    else await sagas.retry('o').catch(({ code }) => expect(code).toBe('SAGA_NOT_POSSIBLE'));
    outcomes.push(await sagas.result('o').catch(({ code }) => code));
  }
  expect(outcomes).toEqual(['SAGA_PARKED', expected]);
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
