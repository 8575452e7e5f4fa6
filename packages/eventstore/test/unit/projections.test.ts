import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { StorageError } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openEventStore, projection, type ReadModel } from '../../src/index.ts';
import { details, order, payment, place, sales, till } from './shop.ts';

function contentOf<Value>(model: ReadModel<Value>): Record<string, Value> {
  return Object.fromEntries(Array.from(model.entries(), ({ key, value }) => [key, value]));
}

it('a caller reads its own writes', async () => {
  const events = await openEventStore({ store: new MemoryStore(), projections: [sales, details] });
  for (let id = 1; id <= 50; id += 1) {
    const { position } = await events.execute(order, `${id}`, place(id));
    const model = await events.model(sales, { after: position });
    expect(model.get('monday')).toBe((id * (id + 1)) / 2);
    expect((await events.model(details)).get(`${id}`)).toEqual({ total: id, isCancelled: false });
  }
  await events.close();
});

it('a read model of several aggregates has the events of each', async () => {
  const events = await openEventStore({ store: new MemoryStore(), projections: [till, sales] });
  const first = await events.execute(order, '1', place(10));
  const second = await events.execute(payment, '1', { amount: 7 });
  // The later events are irrelevant to one projection, and waiting for them must not hang.
  expect((await events.model(sales, { after: second.position })).get('monday')).toBe(10);
  expect(contentOf(await events.model(till, { after: second.position }))).toEqual({
    order: 10,
    payment: 7,
  });
  expect(first.position).toBeLessThan(second.position);
  await expect(events.model(sales, { after: 99 })).rejects.toThrow(
    'at most 2, where the journal ends, got 99',
  );
  await events.close();
});

it('entries yields the requested range in order', async () => {
  const events = await openEventStore({ store: new MemoryStore(), projections: [sales] });
  let after = 0;
  for (const day of ['01-30', '01-31', '02-01', '02-02']) {
    ({ position: after } = await events.execute(order, day, place(1, day)));
  }
  const model = await events.model(sales, { after });
  const keys = (options?: Parameters<typeof model.entries>[0]) =>
    Array.from(model.entries(options), ({ key }) => key);
  expect(keys({ prefix: '01' })).toEqual(['01-30', '01-31']);
  expect(keys({ gte: '01-31', lt: '02-02' })).toEqual(['01-31', '02-01']);
  expect(keys({ reverse: true, limit: 2 })).toEqual(['02-02', '02-01']);
  await events.close();
});

it('an inline projection catches up on events appended while it was not registered', async () => {
  const store = new MemoryStore();
  const before = await openEventStore({ store });
  await before.execute(order, '1', place(10));
  await before.close();
  const events = await openEventStore({ store, projections: [details] });
  const model = await events.model(details);
  expect(contentOf(model)).toEqual({ 1: { total: 10, isCancelled: false } });
  await events.execute(order, '2', place(20));
  await events.close();
  const journal = await openJournal({ store });
  await journal.append([{ stream: 'order/1', records: [{ type: 'cancelled' }] }]);
  await journal.close();
  const again = await openEventStore({ store, projections: [details] });
  expect(contentOf(await again.model(details))).toEqual({
    1: { total: 10, isCancelled: true },
    2: { total: 20, isCancelled: false },
  });
  await again.close();
});

it('a disk error is not reported as a projection failure', async () => {
  let disk: StorageError | undefined = new StorageError('STORAGE_IO', 'the disk does not answer');
  const counting = projection('orders', {
    of: order,
    inline: true,
    initialValue: 0,
    project: (model) => {
      // Fails like a read of the model would.
      if (disk !== undefined) throw disk;
      model.update('all', (count) => count + 1);
    },
  });
  const events = await openEventStore({ store: new MemoryStore(), projections: [counting] });
  await expect(events.execute(order, '1', place(10))).rejects.toBe(disk);
  disk = undefined;
  await events.execute(order, '1', place(10));
  expect((await events.model(counting)).get('all')).toBe(1);
  await events.close();
});

it('an inline projection that throws rejects only that command', async () => {
  const picky = projection('picky', {
    of: payment,
    inline: true,
    initialValue: 0,
    project: (model, { amount }) => {
      model.update('sum', (sum) => sum + amount);
      if (amount === 13) throw new Error('bad luck');
    },
  });
  const events = await openEventStore({ store: new MemoryStore(), projections: [picky] });
  const amounts = [1, 13, 2];
  const ends = await Promise.allSettled(
    amounts.map((amount) => events.execute(payment, 'a', { amount })),
  );
  expect(ends.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
  expect((ends[1] as PromiseRejectedResult).reason).toMatchObject({
    code: 'EVENTSTORE_PROJECTION_FAILED',
    projection: 'picky',
    stream: 'payment/a',
    cause: { message: 'bad luck' },
  });
  expect((await events.load(payment, 'a')).state).toEqual({ paid: 3 });
  expect((await events.model(picky)).get('sum')).toBe(3);
  await events.close();
});

it('a projection that throws stops, reports the error, and resumes when it can', async () => {
  let isBroken = true;
  const problems: unknown[] = [];
  const clock = new ManualClock();
  const shaky = projection('shaky', {
    of: payment,
    initialValue: 0,
    project: (model, { amount }) => {
      model.update('sum', (sum) => sum + amount);
      if (amount === 13 && isBroken) throw new Error('bad luck');
    },
  });
  const options = {
    clock,
    projections: [shaky],
    onProblem: (each: unknown) => problems.push(each),
  };
  const events = await openEventStore({ store: new MemoryStore(), ...options });
  const appended = [1, 2, 13, 4].map((amount) => events.execute(payment, 'a', { amount }));
  const { position } = (await Promise.all(appended)).at(-1)!;
  const failure = { code: 'EVENTSTORE_PROJECTION_FAILED', version: 3 };
  await expect(events.model(shaky, { after: position })).rejects.toMatchObject(failure);
  expect(problems).toMatchObject([failure]);
  expect(events.status().projections).toMatchObject([{ name: 'shaky', problem: failure }]);
  expect((await events.model(shaky)).get('sum')).toBe(3);
  isBroken = false;
  await clock.run(1_000);
  expect((await events.model(shaky, { after: position })).get('sum')).toBe(20);
  expect(events.status().projections).toMatchObject([{ problem: undefined }]);
  await events.close();
});

it('a deleted aggregate is gone from the read models, and from the disk', async () => {
  const store = new MemoryStore();
  const events = await openEventStore({ store, projections: [details, sales] });
  await events.execute(order, 'ada-lovelace', place(10));
  await events.execute(order, '2', place(20));
  await events.snapshot(order, 'ada-lovelace');
  const nameIn = () => {
    const text = (bytes: Uint8Array) => new TextDecoder('latin1').decode(bytes);
    return Array.from(store.range(), ({ key, value }) => text(key) + text(value)).filter((entry) =>
      entry.includes('ada-lovelace'),
    );
  };
  expect(nameIn().length).toBeGreaterThan(2);
  await events.delete(order, 'ada-lovelace');
  // Only the tombstone for the journal's consumers remains.
  expect(nameIn().length).toBe(1);
  expect(contentOf(await events.model(details))).toEqual({ 2: { total: 20, isCancelled: false } });
  expect((await events.load(order, 'ada-lovelace')).state).toBe('new');
  await events.execute(order, 'ada-lovelace', place(5));
  expect((await events.model(details)).get('ada-lovelace')).toMatchObject({ total: 5 });
  await events.close();
});
