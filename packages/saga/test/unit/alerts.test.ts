// What a worker tells `onProblem` about sagas that need a person.
import { expect, it } from 'vitest';
import { type Definition, type SagaContext, saga } from '../../src/index.ts';
import { SagaAlerts } from '../../src/store/saga-alerts.ts';
import { Fixture } from './fixture.ts';

const fail = (): Promise<never> => Promise.reject(new Error('the bank is down'));
const charge = { run: fail, retry: { attempts: 1 } };

async function threeOf(definition: Definition) {
  const problems: string[] = [];
  const place = new Fixture({ sagas: [definition], onProblem: (text) => problems.push(text) });
  const sagas = await place.open();
  for (const id of ['o1', 'o2', 'o3']) await place.until(sagas.start(definition as never, id));
  await place.clock.run(1);
  return { place, sagas, problems };
}

it.each<[string, Definition, string]>([
  ['pivot', saga('order').pivot('charge', charge), "at the step 'charge': the bank is down"],
  [
    'compensation',
    saga('order').step('hold', { ...charge, compensate: fail }),
    "at the step 'hold': the bank is down",
  ],
  ['function', saga('order', () => Promise.reject(new TypeError('oops'))), 'has a bug'],
])('sagas that their %s parks are reported once', async (_, definition, reason) => {
  const { place, sagas, problems } = await threeOf(definition);
  await place.clock.run(86_400_000);
  expect(await sagas.list({ state: 'parked' })).toHaveLength(3);
  expect(problems).toEqual([expect.stringMatching(/^saga 'o\d' \(order\) is parked/)]);
  expect(problems[0]).toContain(reason);
});

it('sagas whose version is gone are reported once', async () => {
  const { place, problems } = await threeOf(saga('order', (ctx) => ctx.sleep(1_000)));
  const sagas = await place.open({ sagas: [saga('order', { version: 2 }, async () => {})] });
  await place.clock.run(2_000);
  expect(await sagas.list({ state: 'parked' })).toHaveLength(3);
  expect(problems).toEqual([expect.stringContaining('(order) is parked')]);
});

it.each<[string, (ctx: SagaContext) => unknown]>([
  ['step', (ctx) => ctx.step('ship', { run() {} })],
  ['sleep', (ctx) => ctx.sleep(1)],
  ['progress', (ctx) => ctx.progress('shipped')],
  ['now', (ctx) => ctx.now()],
  ['patched', (ctx) => ctx.patched('express')],
])('a call of ctx.%s after the end is reported once', async (_, call) => {
  const lookup = Promise.withResolvers<void>();
  const order = saga('order', async (ctx) => void lookup.promise.then(() => call(ctx)));
  const { place, sagas, problems } = await threeOf(order);
  expect([(await sagas.describe('o3')).ending, problems]).toEqual(['completed', []]);

  lookup.resolve();
  await place.clock.run(1);
  expect(problems).toEqual([expect.stringContaining('called its context after its end')]);
});

it('each name and reason is reported, and only the latest are remembered', () => {
  let reports = 0;
  const alerts = new SagaAlerts(() => (reports += 1));
  for (const name of ['order', 'refund', 'order']) alerts.report(name, 'id', 'reason');
  expect(reports).toBe(2);
  for (let n = 0; n < 1_000; n += 1) alerts.report('order', 'id', `reason ${n}`);
  alerts.report('order', 'id', 'reason');
  expect(reports).toBe(1_003);
});
