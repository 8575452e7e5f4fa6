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

it('a saga whose parallel loops always have a running step gives up its slot', async () => {
  const PAGES = 2_000;
  let pages = 0;
  const importing = saga('import', async (ctx) => {
    const loop = async (lane: number) => {
      for (let n = 0; n < PAGES / 2; n += 1) {
        const run = () => sleep(place.clock, n === 0 ? 5 * lane : 10).then(() => ++pages);
        await ctx.step(`page ${lane} ${n}`, { run });
      }
    };
    await Promise.all([loop(1), loop(2)]);
  });
  const mail = saga('mail', (ctx) => ctx.step('send', { run: () => pages }));
  const place = new Fixture({ sagas: [importing, mail], maxRunning: 1 });
  const sagas = await place.open();
  await place.until(sagas.start(importing, 'i'));
  await place.until(sagas.start(mail, 'm'));
  expect(await place.until(sagas.result('m'))).toBeLessThan(PAGES / 4);
});
