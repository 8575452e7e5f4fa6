import { sleep } from '@ds/clock';
import { expect, it } from 'vitest';
import { type SagaContext, saga } from '../../src/index.ts';
import { Fixture } from './fixture.ts';

const STEP_MS = 100;
const BACKLOG = 300;

async function backlogged() {
  const work = {
    run: () => new Promise<void>((resolve) => place.clock.setTimer(STEP_MS, resolve)),
    compensate: null,
  };
  const bulk = saga('bulk').step('work', work);
  const urgent = saga('urgent').step('work', work);
  const reminder = saga('reminder').sleep('wait', 1_000).step('work', work);
  const busy = saga('busy')
    .step('work', work)
    .continueAsNew(() => null);
  const place = new Fixture({ sagas: [bulk, urgent, reminder, busy], maxRunning: 2 });
  const sagas = await place.open();
  const fill = () =>
    place.until(
      Promise.all(Array.from({ length: BACKLOG }, (_, i) => sagas.start(bulk, `bulk-${i}`))),
    );
  return { place, sagas, urgent, reminder, busy, fill };
}

it('a new saga does not wait for the backlog of another definition, which still ends', async () => {
  const { place, sagas, urgent, fill } = await backlogged();
  await fill();
  await place.until(sagas.start(urgent, 'u'));
  await place.clock.run(3 * STEP_MS);
  expect((await sagas.describe('u')).ending).toBe('completed');
  await place.clock.run(BACKLOG * STEP_MS);
  expect(await sagas.list({ state: 'ended', limit: 1_000 })).toHaveLength(BACKLOG + 1);
});

it('nor does one that is behind that backlog after a restart', async () => {
  const { place, sagas, urgent, fill } = await backlogged();
  await fill();
  await place.until(sagas.start(urgent, 'u'));
  const second = await place.open();
  await place.clock.run(10 * STEP_MS);
  expect((await second.describe('u')).ending).toBe('completed');
});

it('nor does one that wakes up', async () => {
  const { place, sagas, reminder, fill } = await backlogged();
  await place.until(sagas.start(reminder, 'r'));
  await fill();
  await place.clock.run(1_000 + 10 * STEP_MS);
  expect((await sagas.describe('r')).ending).toBe('completed');
});

it('sagas that continue as new for ever give up a slot', async () => {
  const { place, sagas, urgent, busy } = await backlogged();
  await place.until(Promise.all(['a', 'b'].map((id) => sagas.start(busy, id))));
  await place.until(sagas.start(urgent, 'u'));
  await place.clock.run(10 * STEP_MS);
  expect((await sagas.describe('u')).ending).toBe('completed');
  for (const id of ['a', 'b']) expect((await sagas.describe(id)).round).toBeGreaterThan(5);
});

it('a slot that is given up for another name goes to that name', async () => {
  const begun: string[] = [];
  const hang = (ctx: SagaContext) =>
    ctx.step('work', { run: () => new Promise(() => begun.push(ctx.sagaId)) });
  const video = saga('video', hang);
  const sync = saga('sync', async (ctx, isEndless: boolean): Promise<unknown> => {
    if (!isEndless) return hang(ctx);
    await ctx.step('page', { run: () => sleep(place.clock, STEP_MS) });
    return ctx.continueAsNew(true);
  });
  const place = new Fixture({ sagas: [video, sync], maxRunning: 3 });
  const sagas = await place.open();
  await place.until(sagas.start(sync, 'paid', true, { priorityMs: 600_000 }));
  for (const n of [1, 2]) {
    await place.until(sagas.start(sync, `free-${n}`, false));
    await place.until(sagas.start(video, `video-${n}`));
  }
  await place.clock.run(3 * STEP_MS);
  expect(begun).toEqual(['free-1', 'video-1', 'video-2']);
});

it('a long saga keeps its slot while one of its parallel steps runs', async () => {
  const ended: string[] = [];
  const work = (id: string, ms: number) => ({
    run: () => sleep(place.clock, ms).then(() => void ended.push(id)),
  });
  const video = saga('video', async (ctx) => {
    const encoding = ctx.step('encode', work('encode', 5_000));
    for (let n = 0; n < 400; n += 1) await ctx.step(`thumbnail ${n}`, work('thumbnail', 1));
    await encoding;
  });
  const mail = saga('mail', (ctx) => ctx.step('send', work('mail', 1)));
  const place = new Fixture({ sagas: [video, mail], maxRunning: 1 });
  const sagas = await place.open();
  await place.until(sagas.start(video, 'v'));
  await place.until(sagas.start(mail, 'm'));
  await place.until(Promise.all([sagas.result('v'), sagas.result('m')]));
  expect(ended.slice(-2)).toEqual(['encode', 'mail']);
});
