/** Retention and schedules, when a worker's clock is a year ahead for a while. */
import type { Clock } from '@ds/clock';
import { openJournal } from '@ds/journal';
import { expect, it, onTestFinished } from 'vitest';
import { type Sagas, saga } from '../../src/index.ts';
import { errorOf, Fixture } from './fixture.ts';

const MINUTE_MS = 60_000;
const YEAR_MS = 365 * 24 * 60 * MINUTE_MS;
const order = saga('order').step('ship', { run: () => 'shipped', compensate: null });

async function run(place: Fixture, sagas: Sagas, id: string): Promise<void> {
  await place.until(sagas.start(order, id).then((handle) => handle.result()));
  await place.clock.run(1_000);
}

it('ended sagas are removed again once the clock is corrected', async () => {
  const place = new Fixture({ sagas: [order], retentionMs: MINUTE_MS });
  const { clock } = place;
  const sagas = await place.open();
  clock.setWall(clock.now() + YEAR_MS);
  await run(place, sagas, 'misdated');
  clock.setWall(clock.now() - YEAR_MS);
  await run(place, sagas, 'old');
  await clock.run(2 * MINUTE_MS);
  await run(place, sagas, 'recent');
  expect((await errorOf(place.until(sagas.describe('old')))).code).toBe('SAGA_NOT_FOUND');
  expect((await place.until(sagas.describe('recent'))).results).toEqual({ ship: 'shipped' });
});

it('a schedule that is created after the clock is corrected starts its sagas', async () => {
  const place = new Fixture({ sagas: [order] });
  const { clock } = place;
  const sagas = await place.open();
  clock.setWall(clock.now() + YEAR_MS);
  await run(place, sagas, 'misdated');
  clock.setWall(clock.now() - YEAR_MS);
  const eachMinute = (ms: number): number => (Math.floor(ms / MINUTE_MS) + 1) * MINUTE_MS;
  const firstId = `report/${new Date(eachMinute(clock.now())).toISOString()}`;
  await place.until(sagas.schedule(order, 'report', eachMinute));
  await clock.run(2 * MINUTE_MS);
  expect((await place.until(sagas.describe(firstId))).results).toEqual({ ship: 'shipped' });
});

it('a schedule that was created while the clock was ahead goes on after the correction', async () => {
  const place = new Fixture({ sagas: [order] });
  const { clock } = place;
  const sagas = await place.open();
  const eachMinute = (ms: number): number => (Math.floor(ms / MINUTE_MS) + 1) * MINUTE_MS;
  clock.setWall(clock.now() + YEAR_MS);
  await place.until(sagas.schedule(order, 'report', eachMinute));
  await clock.run(2 * MINUTE_MS);
  clock.setWall(clock.now() - YEAR_MS);
  const id = `report/${new Date(eachMinute(clock.now() + MINUTE_MS)).toISOString()}`;
  await clock.run(3 * MINUTE_MS);
  expect((await place.until(sagas.describe(id))).results).toEqual({ ship: 'shipped' });
});

it('a worker that is ahead of a shared journal removes no saga early', async () => {
  const place = new Fixture({ sagas: [order], retentionMs: 10 * MINUTE_MS });
  const journal = await openJournal({ store: place.store, clock: place.clock });
  const shared = new Proxy(journal, {
    get: (_, key) => (key === 'store' ? null : Reflect.get(journal, key)?.bind(journal)),
  });
  let aheadMs = 0;
  const clock: Clock = {
    now: () => place.clock.now() + aheadMs,
    monotonic: () => place.clock.monotonic(),
    setTimer: (delayMs, fire) => place.clock.setTimer(delayMs, fire),
  };
  const sagas = await place.openBeside({ journal: shared, clock });
  onTestFinished(() => place.until(sagas.close()));
  await run(place, sagas, 'first');
  aheadMs = YEAR_MS;
  await run(place, sagas, 'second');
  expect((await place.until(sagas.describe('first'))).results).toEqual({ ship: 'shipped' });
});

it('a schedule that a worker created while it was behind has missed no earlier time', async () => {
  const place = new Fixture({ sagas: [order] });
  const { clock } = place;
  const sagas = await place.open();
  await run(place, sagas, 'first');
  const DAY_MS = 24 * 60 * MINUTE_MS;
  const daily = (ms: number): number => (Math.floor(ms / DAY_MS) + 1) * DAY_MS;
  const tomorrowId = `report/${new Date(daily(clock.now())).toISOString()}`;
  clock.setWall(clock.now() - YEAR_MS);
  await place.until(sagas.schedule(order, 'report', daily));
  clock.setWall(clock.now() + YEAR_MS);
  await clock.run(DAY_MS + MINUTE_MS);
  const ended = await place.until(sagas.list({ state: 'ended' }));
  expect(ended.map(({ id }) => id)).toEqual(['first', tomorrowId]);
});
