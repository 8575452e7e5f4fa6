import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { NonRetryableError, openMemorySagas, type SagaContext, saga } from '../../src/index.ts';

type Body = (ctx: SagaContext) => unknown;

const bad = (ctx: SagaContext) =>
  ctx.step('bad', { run: () => Promise.reject(new NonRetryableError('sold out')) });
const slow = (ctx: SagaContext) => ctx.step('slow', { run: () => sleep(20) });
const helper = async (ctx: SagaContext) => {
  await 1;
  await bad(ctx);
};
const optional = async (ctx: SagaContext) => {
  try {
    await bad(ctx);
  } catch {}
};
const reworded = (ctx: SagaContext) => helper(ctx).catch(() => Promise.reject(new Error('other')));

async function outcomeOf(body: Body): Promise<unknown> {
  const order = saga('order', async (ctx) => void (await body(ctx)));
  await using sagas = await openMemorySagas({ sagas: [order] });
  return await (await sagas.start(order, 'o')).result().catch(({ code }) => code);
}

async function ships(before: Body): Promise<boolean> {
  let isShipped = false;
  const outcome = await outcomeOf(async (ctx) => {
    await before(ctx);
    await ctx.pivot('ship', { run: () => (isShipped = true) });
  });
  expect(outcome).toBe(isShipped ? undefined : 'SAGA_PARKED');
  return isShipped;
}

it.each<[string, Body]>([
  ['a helper that fails while the pivot waits', (ctx) => void helper(ctx)],
  ['a helper that has failed earlier', (ctx) => [helper(ctx), slow(ctx)][1]],
  ['a reworded error', (ctx) => [reworded(ctx), slow(ctx)][1]],
  ['a dropped then', (ctx) => void bad(ctx).then(() => 1)],
  ['a dropped Promise.all', (ctx) => void Promise.all([bad(ctx), slow(ctx)])],
])('the pivot is held by %s', async (_, before) => {
  expect(await ships(before)).toBe(false);
});

it.each<[string, Body]>([
  ['try in a helper', optional],
  ['try in a helper that nothing awaits', (ctx) => void optional(ctx)],
  ['catch on a helper', (ctx) => void helper(ctx).catch(() => {})],
  ['Promise.allSettled', (ctx) => Promise.allSettled([helper(ctx), slow(ctx)])],
  [
    'for await, a turn later',
    async (ctx) => {
      try {
        for await (const _ of [slow(ctx), helper(ctx)]);
      } catch {}
    },
  ],
])('the pivot starts after %s', async (_, before) => {
  expect(await ships(before)).toBe(true);
});

it('a later pivot is held too', async () => {
  let isShipped = false;
  const outcome = await outcomeOf(async (ctx) => {
    await ctx.pivot('charge', { run() {} });
    void (async () => {
      throw new Error('no address');
    })();
    await ctx.pivot('ship', { run: () => (isShipped = true) });
  });
  expect([outcome, isShipped]).toEqual(['SAGA_PARKED', false]);
});

it.each<[string, Body]>([
  ["a helper's own error", reworded],
  ["a step's failure in a helper", helper],
  ['a dropped step', bad],
  ['a dropped then', (ctx) => bad(ctx).then(() => 1)],
])('the end of a saga is held by %s', async (_, dropped) => {
  expect(await outcomeOf((ctx) => [dropped(ctx), slow(ctx)][1])).toBe('SAGA_PARKED');
});

it('a saga ends beside a failed step that is optional, or that an operator skips', async () => {
  expect(await outcomeOf((ctx) => [bad(ctx).catch(() => {}), slow(ctx)][1])).toBeUndefined();

  const order = saga('order', (ctx) => [bad(ctx), slow(ctx)][1]!.then(() => 'done'));
  await using sagas = await openMemorySagas({ sagas: [order] });
  const run = await sagas.start(order, 'o');
  await expect(run.result()).rejects.toThrow("it must not end, because 'bad' has failed");
  await sagas.skip('o', 'bad');
  expect(await sagas.result('o')).toBe('done');
});

it('a function must not end while its pivot waits for other steps', async () => {
  const body: Body = (ctx) => void [helper(ctx), ctx.pivot('ship', { run() {} })];
  expect(await outcomeOf(body)).toBe('SAGA_PARKED');
});
