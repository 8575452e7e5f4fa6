import { expect, it } from 'vitest';
import { saga } from '../../src/index.ts';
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
