import { expect, it } from 'vitest';
import { NonRetryableError, saga } from '../../src/index.ts';
import { Fixture } from './fixture.ts';

it.each([
  [Object.assign(new Error('a string'), { code: 'card_declined' }), 'card_declined'],
  [Object.assign(new Error('a number'), { code: 0 }), 0],
  [Object.assign(new Error('not JSON'), { code: 1n }), 'none'],
  [new NonRetryableError('its usual code'), 'REFUSED'],
  [Object.assign(new NonRetryableError('another code'), { code: 'sold_out' }), 'sold_out'],
])("a step's error keeps its code, also in a replay: %s", async (thrown, code) => {
  const seen: unknown[] = [];
  const order = saga('order', async (ctx) => {
    try {
      await ctx.step('charge', { run: () => Promise.reject(thrown), retry: { attempts: 1 } });
    } catch (error) {
      seen.push(Object(error).code ?? 'none');
    }
    await ctx.sleep(1_000);
  });
  const place = new Fixture({ sagas: [order] });
  const run = await place.until((await place.open()).start(order, 'o'));
  await place.until(run.result());
  expect(seen).toEqual([code, code]);
});
