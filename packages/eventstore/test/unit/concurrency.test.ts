/** Concurrent calls on a slow store. */
import { setImmediate as turn } from 'node:timers/promises';
import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { aggregate, openEventStore, type Projection, projection } from '../../src/index.ts';
import { RetentionCheckpoint } from '../../src/retention-checkpoint.ts';
import { details, order, payment, place, sales, till } from './shop.ts';

function slowStore(): MemoryStore {
  const store = new MemoryStore();
  const write = store.write.bind(store);
  store.write = async (...given) => {
    for (let i = 0; i < 3; i += 1) await turn();
    await write(...given);
  };
  return store;
}

for (const parts of [1, 2]) {
  it(`a command sent twice concurrently takes effect once, with all of its ${parts}`, async () => {
    const parcel = aggregate('parcel', {
      initialState: 0,
      decide: (_: null) => Array.from({ length: parts }, () => ({ type: 'sent' })),
      evolve: (sent) => sent + 1,
    });
    const count = projection('count', {
      of: parcel,
      inline: true,
      initialValue: 0,
      project: (model) => model.update('sent', (sent) => sent + 1),
    });
    const events = await openEventStore({ store: new MemoryStore(), projections: [count] });
    const send = () => events.execute(parcel, 'a', null, { id: 'request-9' });
    const answers = await Promise.all([send(), send()]);
    expect(answers.map((answer) => answer.events.length)).toEqual([parts, 0]);
    expect(answers.map(({ version }) => version)).toEqual([parts, parts]);
    expect((await events.load(parcel, 'a')).state).toBe(parts);
    expect((await events.model(count)).get('sent')).toBe(parts);
    await events.close();
  });
}

it('waiting for a position returns its event, however far the read model lags', async () => {
  const events = await openEventStore({ store: slowStore(), projections: [sales] });
  for (let sum = 1; sum < 5; sum += 1) {
    const { position } = await events.execute(order, `${sum}`, place(1));
    expect((await events.model(sales, { after: position })).get('monday')).toBe(sum);
  }
  await events.close();
});

it('a waiting caller is rejected if the projection fails', async () => {
  const store = new MemoryStore();
  const write = store.write.bind(store);
  const failing = projection('sum', {
    of: payment,
    initialValue: 0,
    project: (_, { amount }) => {
      if (amount === 2) throw new Error('not two');
    },
  });
  const events = await openEventStore({ store, projections: [failing], onProblem: () => {} });
  let release = (): void => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  store.write = async (batch, options) => {
    if (!options?.durable) await released;
    await write(batch, options);
  };
  await events.execute(payment, 'a', { amount: 1 });
  const { position } = await events.execute(payment, 'a', { amount: 2 });
  const waiting = expect(events.model(failing, { after: position })).rejects.toThrow('not two');
  for (let i = 0; i < 10; i += 1) await turn();
  release();
  await waiting;
  await events.close();
});

it('the retention checkpoint moves only after the read model is synced', async () => {
  const calls: string[] = [];
  const clock = new ManualClock();
  const bookmark = new RetentionCheckpoint('sales', 'order', {
    clock,
    store: { sync: async () => void calls.push('sync') },
    journal: {
      checkpoint: async () => 3,
      moveCheckpoint: async (follower, { from, to }) => {
        calls.push(`${follower} from ${from} to ${to}`);
      },
    },
    onProblem: (problem) => calls.push(String(problem)),
  });
  for (const position of [4, 5]) bookmark.move(position);
  await bookmark.flush();
  expect(calls).toEqual(['sync', 'projection/sales from 3 to 5']);
  expect(clock.pendingTimers).toBe(0);
});

it('no command runs between a deletion and the update of the read models', async () => {
  const store = new MemoryStore();
  const gone = projection('gone', {
    of: order,
    inline: true,
    initialValue: 0,
    project: (model) => model.update('told', (told) => told + 1),
    forget: (model) => model.update('gone', (orders) => orders + 1),
  });
  const events = await openEventStore({ store, projections: [gone] });
  for (let steps = 0; steps < 60; steps += 1) {
    await events.execute(order, 'a', place(1));
    const other = events.execute(order, `${steps}`, place(1));
    for (let i = 0; i < steps; i += 1) await undefined;
    await Promise.all([other, events.delete(order, 'a')]);
    const model = await events.model(gone);
    expect([model.get('told'), model.get('gone')]).toEqual([2 * steps + 2, steps + 1]);
  }
  await events.close();
});

it('concurrent rebuilds do not interfere', async () => {
  const events = await openEventStore({ store: slowStore(), projections: [sales, till] });
  await events.execute(order, '1', place(5));
  await events.execute(payment, '1', { amount: 3 });
  await Promise.all([events.rebuild(sales), events.rebuild(till)]);
  const entriesOf = async (of: Projection<number>) => {
    return Array.from((await events.model(of)).entries(), ({ key, value }) => [key, value]);
  };
  expect(await entriesOf(sales)).toEqual([['monday', 5]]);
  expect(await entriesOf(till)).toEqual([
    ['order', 5],
    ['payment', 3],
  ]);
  await events.close();
});

it('close lets a deletion finish, and each read model sees it once', async () => {
  const store = slowStore();
  const journal = await openJournal({ store });
  const gone = projection('gone', {
    of: order,
    inline: true,
    initialValue: 0,
    project: () => {},
    forget: (model) => model.update('orders', (orders) => orders + 1),
  });
  for (let turns = 0; turns < 40; turns += 1) {
    const events = await openEventStore({ store, journal, projections: [gone] });
    await events.execute(order, 'a', place(1));
    const deleting = events.delete(order, 'a');
    for (let i = 0; i < turns; i += 1) await turn();
    await events.close();
    await deleting;
    const again = await openEventStore({ store, journal, projections: [gone] });
    expect((await again.model(gone)).get('orders')).toBe(turns + 1);
    await again.close();
  }
  await journal.close();
});

it('a disk error while opening a read model is reported, and opening can be retried', async () => {
  const store = new MemoryStore();
  const write = store.write.bind(store);
  store.write = async () => Promise.reject(new Error('the disk is full'));
  const options = { store, projections: [details] };
  await expect(openEventStore(options)).rejects.toThrow('the disk is full');
  store.write = write;
  await (await openEventStore(options)).close();
});
