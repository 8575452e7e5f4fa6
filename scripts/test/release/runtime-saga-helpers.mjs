/** Throws unless an order is held exactly if the failure of its async helper is unhandled. */
import { NonRetryableError, openMemorySagas, saga } from '@ds/saga';

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const slow = (ctx) => ctx.step('slow', { run: () => sleep(20) });

async function helper(ctx) {
  await ctx.step('reserve', { run: () => Promise.reject(new NonRetryableError('sold out')) });
}

const HELD = {
  'a helper that is never awaited': (ctx) => void helper(ctx),
  'a helper that has failed a turn earlier': (ctx) => [helper(ctx), slow(ctx)][1],
  'a helper that fails after its clean-up': (ctx) => void helper(ctx).finally(() => slow(ctx)),
  'an error with the failure as its cause': (ctx) =>
    void helper(ctx).catch((cause) => Promise.reject(new Error('no stock', { cause }))),
};
const SHIPPED = {
  'a helper with a catch': (ctx) => void helper(ctx).catch(() => {}),
  async 'a helper that is awaited a turn later'(ctx) {
    const reserving = helper(ctx);
    await slow(ctx);
    try {
      await reserving;
    } catch {}
  },
};

async function outcomeOf(before) {
  const order = saga('order', async (ctx) => {
    await before(ctx);
    return ctx.pivot('ship', { run: () => 'shipped' });
  });
  const sagas = await openMemorySagas({ sagas: [order], onProblem() {} });
  const outcome = await (await sagas.start(order, 'o')).result().catch(({ code }) => code);
  await sagas.close();
  return outcome;
}

export async function checkHelpers() {
  for (const [name, before] of Object.entries({ ...HELD, ...SHIPPED })) {
    const [outcome, wanted] = [await outcomeOf(before), name in HELD ? 'SAGA_PARKED' : 'shipped'];
    if (outcome !== wanted) throw new Error(`${name}: expected ${wanted}, got ${outcome}`);
  }
}
