/** Values that are valid alone, and exceed a limit once a record wraps or accompanies them. */
import { describe, expect, it, vi } from 'vitest';
import { type SagaContext, saga } from '../../src/index.ts';
import { Fixture } from './fixture.ts';
import { sharedJournal } from './shared-journal.ts';

const nested = (depth: number): unknown => JSON.parse(`${'['.repeat(depth)}1${']'.repeat(depth)}`);
const child = saga('child', async (_, _input: unknown) => {});

describe('a value at the limit of depth', () => {
  async function outcomeOf(body: (ctx: SagaContext) => Promise<unknown>) {
    const order = saga('order', body);
    const place = new Fixture({ sagas: [order, child] });
    const sagas = await place.open();
    const run = await place.until(sagas.start(order, 's'));
    return place.until(run.result().catch(({ code, message }) => `${code} ${message}`));
  }

  it('is stored at the depths that the manual states', async () => {
    const outcome = await outcomeOf(async (ctx) => {
      await ctx.step('load', { run: () => nested(99) });
      await ctx.child('child', child, nested(99));
      return nested(98);
    });
    expect(outcome).toEqual(nested(98));
  });

  it('fails its step, which does not run again', async () => {
    const run = vi.fn(() => nested(100));
    expect(await outcomeOf((ctx) => ctx.step('load', { run }))).toMatch(/^SAGA_PARKED.*nested/);
    expect(run).toHaveBeenCalledTimes(1);
  });

  it('parks the function that returns it, and fails the start of a child', async () => {
    expect(await outcomeOf(async () => nested(99))).toMatch(/^SAGA_PARKED.*nested/);
    expect(await outcomeOf((ctx) => ctx.child('child', child, nested(100)))).toMatch(
      /^SAGA_PARKED.*nested/,
    );
  });

  it('can be read again as the result of a transaction', async () => {
    const length = await outcomeOf(async (ctx) => {
      const value = await ctx.transaction('load', { run: () => nested(101) });
      await ctx.sleep(10);
      return JSON.stringify(value).length;
    });
    expect(length).toBe(203);
  });
});

it('a child whose results do not fit in its reply is parked, and can be abandoned', async () => {
  const large = { run: () => 'x'.repeat(600_000), compensate: null };
  const report = saga('report').step('first', large).step('second', large);
  const parent = saga('parent', (ctx) =>
    ctx.child('report', report, undefined).catch(({ code }) => code),
  );
  const { join, until, pass } = await sharedJournal();
  const sagas = await join([parent, report]);
  const run = await until(sagas.start(parent, 'p'));
  await pass(1);
  await expect(until(sagas.result('p/report'))).rejects.toThrow('its next event cannot be stored');
  await until(sagas.abandon('p/report'));
  expect(await until(run.result())).toBe('SAGA_ABANDONED');
});

it('a signal whose run does not fit beside the outcome of the last is refused, and blocks no other', async () => {
  const job = saga('job', async (ctx, _input: string) => {
    const name = await ctx.receive('go');
    await ctx.sleep(1_000);
    return `${name}`.repeat(90_000);
  });
  const { join, until } = await sharedJournal();
  const sagas = await join([job]);
  const send = (payload: string, input = '') =>
    until(
      sagas.signalWithStart(job, 'j', {
        name: 'go',
        payload,
        input,
        idempotencyKey: payload,
        reuseId: true,
      }),
    );
  const first = await send('a');
  await send('b', 'x'.repeat(950_000));
  const last = await send('c');
  for (const [run, name] of [
    [first, 'a'],
    [last, 'c'],
  ] as const) {
    expect((await until(run.result()))[0]).toBe(name);
  }
  expect(await until(sagas.receipt('j', 'b'))).toMatchObject({ status: 'refused' });
});
