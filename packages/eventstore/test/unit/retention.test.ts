import { ManualClock } from '@ds/clock/memory';
import { type Journal, openJournal, type ReadOptions } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, onTestFinished } from 'vitest';
import { aggregate, type EventStoreOptions, openEventStore, projection } from '../../src/index.ts';
import { order, payment } from './shop.ts';

const sumOf = (options = {}) =>
  projection('sum', {
    of: payment,
    initialValue: 0,
    project: (model, { amount }) => model.update('all', (sum) => sum + amount),
    ...options,
  });

/** A journal, and a way to start processes on it. Unless it is shared, they use its store. */
async function setUp(isShared: boolean) {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  onTestFinished(() => journal.close());
  const open = (options: Partial<EventStoreOptions> = {}) =>
    openEventStore({
      store: isShared ? new MemoryStore() : store,
      journal,
      onProblem() {},
      ...options,
    });
  const pay = async (count: number, options?: Partial<EventStoreOptions>) => {
    await using events = await open(options);
    for (let n = 0; n < count; n += 1) await events.execute(payment, 'ada', { amount: 1 });
  };
  return { journal, open, pay };
}

const recordsOf = async (journal: Journal, options: ReadOptions) =>
  (await Array.fromAsync(journal.read(options))).flat();
const SNAPSHOTS = { stream: 'ds-snapshots/payment/ada' };

it.each([false, true])('a trimmed history is used only on request, inline: %s', async (inline) => {
  const { journal, open, pay } = await setUp(false);
  await pay(5);
  await journal.retain('payment/ada', { maxRecords: 2 });
  const read = async (sum: ReturnType<typeof sumOf>) => {
    await using events = await open({ projections: [sum] });
    const before = (await events.model(sum)).get('all');
    await events.rebuild(sum);
    return [before, (await events.model(sum)).get('all')];
  };
  await expect(read(sumOf({ inline }))).rejects.toThrow(/'sum'.*acceptsTrimmedHistory: true/);
  expect(await read(sumOf({ inline, acceptsTrimmedHistory: true }))).toEqual([2, 2]);
});

it('a new read model needs no tombstone that has expired after its last event', async () => {
  const clock = new ManualClock({ wallMs: 1_000 });
  await using journal = await openJournal({ store: new MemoryStore(), clock });
  const pay = (stream: string) =>
    journal.append([{ stream, records: [{ type: 'paid', data: { amount: 1 } }] }]);
  await pay('payment/kept');
  for (const stream of ['payment/gone', 'other/gone']) {
    await pay(stream);
    await journal.deleteStream(stream);
    clock.advance(31 * 24 * 3_600_000);
  }
  await expect(recordsOf(journal, { category: 'payment', after: 1 })).rejects.toThrow(/removed/);

  const sum = sumOf();
  await using events = await openEventStore({
    store: new MemoryStore(),
    journal,
    projections: [sum],
  });
  expect((await events.model(sum)).get('all')).toBe(1);
  const { position: after } = await pay('payment/kept');
  expect((await events.model(sum, { after })).get('all')).toBe(2);
});

it('an empty inline read model does not start at the rest of a directly appended stream', async () => {
  const { journal, open } = await setUp(false);
  await using events = await open({ projections: [sumOf({ inline: true })] });
  const records = [1, 2].map((amount) => ({ type: 'paid', data: { amount } }));
  await journal.append([{ stream: 'payment/bob', records }]);
  await journal.retain('payment/bob', { maxRecords: 1 });
  await expect(events.execute(payment, 'ada', { amount: 1 })).rejects.toMatchObject({
    code: 'JOURNAL_REMOVED',
  });
});

it('a read model that cannot be rebuilt for another aggregate is kept for a rollback', async () => {
  const { journal, open, pay } = await setUp(false);
  const [before, grown] = [sumOf(), sumOf({ of: [payment, order] })];
  await pay(5);
  {
    await using events = await open({ projections: [before] });
    await events.model(before);
  }
  await journal.retain('payment/ada', { maxRecords: 2 });
  {
    await using events = await open({ projections: [grown] });
    await expect(events.model(grown)).rejects.toMatchObject({ code: 'JOURNAL_REMOVED' });
    await events.execute(payment, 'bob', { amount: 10 });
  }
  await using events = await open({ projections: [before] });
  expect((await events.model(before)).get('all')).toBe(15);
});

it.each([false, true])(
  'a projection without forget never passes a deletion, inline: %s',
  async (inline) => {
    const { journal, open } = await setUp(false);
    const sum = sumOf({ inline });
    await using events = await open({ projections: [sum] });
    await events.execute(payment, 'ada', { amount: 1 });
    await expect(events.delete(payment, 'ada')).rejects.toThrow(/'sum'.*forget/);
    expect((await events.load(payment, 'ada')).version).toBe(1);

    await journal.deleteStream('payment/ada');
    await expect(events.model(sum, { after: 2 })).rejects.toMatchObject({
      code: 'EVENTSTORE_PROJECTION_FAILED',
      stream: 'payment/ada',
    });
  },
);

it('a shared journal keeps one snapshot of an aggregate, until that is deleted', async () => {
  const { journal, open, pay } = await setUp(true);
  await pay(350);
  expect(await recordsOf(journal, SNAPSHOTS)).toMatchObject([{ data: { version: 300 } }]);
  // Removing the superseded ones has not failed the readers of all records.
  expect(await recordsOf(journal, { after: 0 })).toHaveLength(351);

  await journal.retain('payment/ada', { maxRecords: 101 });
  await using events = await open();
  expect((await events.load(payment, 'ada')).state).toEqual({ paid: 350 });
  await events.delete(payment, 'ada');
  expect(await recordsOf(journal, SNAPSHOTS)).toEqual([]);
});

it('a slow process does not replace a newer snapshot, or restore a deleted one', async () => {
  for (const overtake of ['snapshot', 'delete'] as const) {
    const { journal, open, pay } = await setUp(true);
    await pay(1);
    const [reached, release] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const append: Journal['append'] = async (writes) => {
      reached.resolve();
      await release.promise;
      return journal.append(writes);
    };
    const slowJournal = new Proxy(journal, {
      get(target, name) {
        const value = name === 'append' ? append : Reflect.get(target, name);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
    await using slow = await open({ journal: slowJournal });
    await using fast = await open();
    const writing = slow.snapshot(payment, 'ada');
    await reached.promise;
    await fast.execute(payment, 'ada', { amount: 1 });
    await fast[overtake](payment, 'ada');
    release.resolve();
    await writing;
    const expected = overtake === 'snapshot' ? [{ data: { version: 2 } }] : [];
    expect(await recordsOf(journal, SNAPSHOTS)).toMatchObject(expected);
  }
});

it.each([false, true])(
  'a changed evolve converts the snapshot on request, shared: %s',
  async (isShared) => {
    const { journal, open, pay } = await setUp(isShared);
    await pay(250);
    await journal.retain('payment/ada', { maxRecords: 150 });
    const loadInCents = async (options = {}) => {
      const inCents = aggregate('payment', {
        initialState: { cents: 0 },
        revision: 1,
        decide: ({ amount }: { amount: number }) => ({ type: 'paid', amount }),
        evolve: ({ cents }, { amount }) => ({ cents: cents + 100 * amount }),
        ...options,
      });
      await using events = await open();
      return (await events.load(inCents, 'ada')).state.cents;
    };
    await expect(loadInCents()).rejects.toMatchObject({
      code: 'EVENTSTORE_EVENTS_REMOVED',
      message: expect.stringContaining('upcastSnapshot'),
    });

    const revisions: number[] = [];
    const upcastSnapshot = ({ paid }: { paid: number }, revision: number) => {
      revisions.push(revision);
      return { cents: 100 * paid };
    };
    expect(await loadInCents({ upcastSnapshot })).toBe(25_000);
    // The converted state is the new snapshot.
    expect(await loadInCents({ upcastSnapshot })).toBe(25_000);
    expect(revisions).toEqual([0]);
  },
);
