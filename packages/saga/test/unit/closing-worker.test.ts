/** What a worker does between the call of `close` and its end. */
import { describe, expect, it } from 'vitest';
import { saga } from '../../src/index.ts';
import { distant } from '../simulation/distant-journal.ts';
import { deployment } from './limit-deployment.ts';

const ONCE = { retry: { attempts: 1 } } as const;

it('a steady stream of signals does not keep a worker from closing', async () => {
  const { open, until, clock } = await deployment('shared');
  const cart = saga('cart', async (ctx) => {
    for (;;) await ctx.receive('add');
  });
  const [leaving, , client] = [await open([cart]), await open([cart]), await open([])];
  const ids = Array.from({ length: 20 }, (_, at) => `cart-${at}`);
  await until(Promise.all(ids.map((id) => leaving.start(cart, id))));
  await clock.run(1_000);

  const signals: Promise<unknown>[] = [];
  let isClosed = false;
  for (let at = 0; at < 200 && !isClosed; at += 1) {
    if (at === 20) void leaving.close().then(() => (isClosed = true));
    signals.push(client.signal(ids[at % ids.length]!, 'add'));
    await clock.run(1);
  }
  expect(isClosed).toBe(true);
  await until(Promise.all(signals));
});

it('a worker closes between two rounds of a saga that has unread signals', async () => {
  const { open, until, clock, journal, outboxes } = await deployment('shared');
  const tally = saga('tally', async (ctx) => {
    for (let item = 0; item < 10; item += 1) await ctx.receive('add');
    return ctx.continueAsNew(undefined);
  });
  const slow = { ...distant(journal, { clock, random: () => 2 }), ...outboxes.methods };
  const leaving = await open([tally], { journal: slow });
  await open([tally]);
  const client = await open([]);
  await until(leaving.start(tally, 't'));
  await clock.run(1_000);

  const signals: Promise<unknown>[] = [];
  let isClosed = false;
  for (let at = 0; at < 200 && !isClosed; at += 1) {
    if (at === 20) void leaving.close().then(() => (isClosed = true));
    signals.push(client.signal('t', 'add'));
    await clock.run(5);
  }
  expect(isClosed).toBe(true);
  await until(Promise.all(signals));
});

describe('while the only worker with a version closes', () => {
  const orderOf = (version: number) =>
    saga('order', { version }, (ctx) => ctx.receive('go').then(() => version));

  /** Version 2 was withdrawn. The worker of version 1 runs a long step, and has begun to close. */
  async function restarting() {
    const place = await deployment('shared');
    const { open, until, clock, sleep } = place;
    const video = saga('video', (ctx) => ctx.step('encode', { run: () => sleep(8_000) }));
    await until((await open([orderOf(1), orderOf(2)])).close());
    const [leaving, client] = [await open([orderOf(1), video]), await open([])];
    await until(leaving.start(video, 'v'));
    await clock.run(100);
    const closed = leaving.close({ graceMs: 600_000 });
    await clock.run(1_000);

    const restart = () => until(closed).then(() => open([orderOf(1), video]));
    return { ...place, client, restart };
  }

  it('a start by name gets that version, and not a withdrawn one', async () => {
    const { client, until, restart } = await restarting();
    await until(client.startByName('order', 'o'));
    expect(await until(client.describe('o'))).toMatchObject({ version: 1 });
    await restart();
    await until(client.signal('o', 'go'));
    expect(await until(client.result('o'))).toBe(1);
  });

  it('abandon refuses a saga that is not parked', async () => {
    const { client, until } = await restarting();
    await expect(until(client.abandon('v'))).rejects.toMatchObject({ code: 'SAGA_NOT_POSSIBLE' });
    await until(client.result('v'));
  });
});

it('retry accepts a saga that is parked as a whole while its only worker closes', async () => {
  const { open, until, clock, sleep } = await deployment('shared');
  const video = saga('video', (ctx) => ctx.step('encode', { run: () => sleep(8_000) }));
  const orderOf = (first: string) =>
    saga('order', (ctx) => ctx.step(first, { run() {} }).then(() => ctx.receive('go')));
  const order = orderOf('charge');
  const original = await open([order]);
  await until(original.start(order, 'o'));
  await clock.run(100);
  await until(original.close());

  const [leaving, client] = [await open([orderOf('renamed'), video]), await open([])];
  await until(Promise.all([leaving.start(video, 'v'), client.signal('o', 'go', 'paid')]));
  await clock.run(1_000);
  expect(await until(client.describe('o'))).toMatchObject({ state: 'parked' });
  const closed = leaving.close({ graceMs: 600_000 });
  await clock.run(1_000);

  await until(client.retry('o'));
  await until(closed);
  await open([order]);
  await clock.run(1_000);
  expect(await until(client.describe('o'))).toMatchObject({ output: 'paid' });
});

describe.each(['step', 'pivot'] as const)('a close that is cut off', (kind) => {
  it(`does not use up the only attempt of a ${kind} that it has not started`, async () => {
    const { open, until, clock, sleep } = await deployment('shared');
    let mails = 0;
    const video = saga('video', (ctx) => ctx.step('encode', { run: () => sleep(8_000) }));
    const mail = { ...ONCE, run: () => ++mails };
    const order = saga('order', (ctx) =>
      kind === 'step' ? ctx.step('mail', mail) : ctx.pivot('mail', mail),
    );
    const [leaving, staying] = [await open([video, order]), await open([video, order])];
    await until(leaving.start(video, 'v'));
    await clock.run(100);

    const started = leaving.start(order, 'o');
    await clock.run(1);
    await until(Promise.all([started, leaving.close()]));
    await clock.run(20_000);
    expect(await until(staying.result('o'))).toBe(1);
  });
});

it('a close waits for the running step of a function that is about to yield', async () => {
  const { open, until, clock, sleep } = await deployment('shared');
  /** The function first yields after the append that ends this row. */
  const lastRowBeforeYield = 254;
  let charges = 0;
  let closed: Promise<void> | undefined;
  const charge = async (): Promise<void> => {
    charges += 1;
    await sleep(4_000);
  };
  const bulk = saga('bulk', async (ctx) => {
    const charged = ctx.step('charge', { ...ONCE, run: charge });
    for (let row = 0; row < 300; row += 1) {
      await ctx.step('import', {
        run() {
          if (row === lastRowBeforeYield) closed = leaving.close();
        },
      });
    }
    await charged;
  });
  const [leaving, staying] = [await open([bulk]), await open([bulk])];
  await until(leaving.start(bulk, 'b'));
  await clock.run(60_000);
  await until(Promise.all([closed, staying.result('b')]));
  expect(charges).toBe(1);
});
