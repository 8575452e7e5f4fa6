/** Snapshots, historical states and upcasting. */
import { ManualClock } from '@ds/clock/memory';
import { importPatched } from '@ds/internal/planted';
import { type Journal, openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import {
  type Aggregate,
  aggregate,
  type EventStore,
  openEventStore,
  projection,
} from '../../src/index.ts';
import { payment } from './shop.ts';

type Counted = { readonly type: 'counted' };

/** `calls` counts the events that `evolve` has applied. */
function counter(
  unit: number,
  { calls = [0], revision = 0 }: { calls?: number[]; revision?: number } = {},
): Aggregate<number, unknown, Counted> {
  const evolve = {
    1: (state: number) => {
      calls[0]! += 1;
      return state + 1;
    },
    100: (state: number) => {
      calls[0]! += 1;
      return state + 100;
    },
  }[unit]!;
  return aggregate('counter', {
    initialState: 0,
    decide: () => ({ type: 'counted' }),
    evolve,
    snapshotEvery: 10,
    revision,
  });
}

async function execute(
  events: EventStore,
  kind: Aggregate<number, unknown, Counted>,
  times: number,
) {
  for (let i = 0; i < times; i += 1) await events.execute(kind, 'a', undefined);
}

it('a snapshot skips the events before it, and a changed evolve invalidates it', async () => {
  const store = new MemoryStore();
  const first = await openEventStore({ store });
  await execute(first, counter(1), 25);
  await first.close();

  const calls = [0];
  const second = await openEventStore({ store });
  expect((await second.load(counter(1, { calls }), 'a')).state).toBe(25);
  expect(calls[0]).toBe(5);
  await second.close();

  const third = await openEventStore({ store });
  const changed = counter(100, { calls });
  expect((await third.load(changed, 'a')).state).toBe(2_500);
  expect(calls[0]).toBe(5 + 25);
  await third.close();

  const fourth = await openEventStore({ store });
  expect((await fourth.load(counter(100, { calls, revision: 1 }), 'a')).state).toBe(2_500);
  expect(calls[0]).toBe(5 + 25 + 25);
  await fourth.close();
});

it('the cache keeps the cachedStates most recently used states', async () => {
  const calls = [0];
  const kind = counter(1, { calls });
  const events = await openEventStore({ store: new MemoryStore(), cachedStates: 2 });
  for (const id of ['a', 'b', 'c']) await events.execute(kind, id, undefined);
  const callsFor = async (id: string): Promise<number> => {
    const before = calls[0]!;
    expect((await events.load(kind, id)).state).toBe(1);
    return calls[0]! - before;
  };
  expect([await callsFor('b'), await callsFor('a')]).toEqual([0, 1]);
  expect([await callsFor('b'), await callsFor('c')]).toEqual([0, 1]);
  await events.close();
});

it('an explicit snapshot is used immediately', async () => {
  const store = new MemoryStore();
  const calls = [0];
  const kind = counter(1, { calls });
  const first = await openEventStore({ store });
  await execute(first, kind, 7);
  await first.snapshot(kind, 'a');
  await first.snapshot(kind, 'nobody');
  await first.close();
  calls[0] = 0;
  const second = await openEventStore({ store });
  expect((await second.load(kind, 'a')).state).toBe(7);
  expect(calls[0]).toBe(0);
  await second.close();
});

/** `evolve` has the same source text for every `fee`. */
function account(fee: number, options: { revision?: number } = {}) {
  const decide = () => ({ type: 'counted' }) as const;
  const evolve = (balance: number) => balance + 10 - fee;
  return aggregate('counter', { initialState: 0, decide, evolve, ...options });
}

async function inProcess<T>(store: MemoryStore, use: (events: EventStore) => Promise<T>) {
  await using events = await openEventStore({ store });
  return await use(events);
}

it.each([
  ['is replayed by the corrected code', {}, {}, false, 150 * 9],
  ['ignores the snapshots of a time when it had a revision', { revision: 0 }, {}, false, 150 * 9],
  ['uses a snapshot that was asked for', {}, {}, true, 150 * 5],
  ['gets snapshots with a revision', { revision: 0 }, { revision: 0 }, false, 100 * 5 + 50 * 9],
])('an aggregate without options %s', async (_, before, after, asks, balance) => {
  const store = new MemoryStore();
  await inProcess(store, async (events) => {
    const faulty = account(5, before);
    await execute(events, faulty, 150);
    if (asks) await events.snapshot(faulty, 'a');
  });
  const { state } = await inProcess(store, (events) => events.load(account(1, after), 'a'));
  expect(state).toBe(balance);
});

it('a snapshot that stands for removed events is written, used and renewed without a revision', async () => {
  const store = new MemoryStore();
  await inProcess(store, (events) => execute(events, account(0), 150));
  for (let round = 0; round < 3; round += 1) {
    await using journal = await openJournal({ store });
    await journal.retain('counter/a', { maxRecords: 110 });
    await using events = await openEventStore({ store, journal });
    const plain = account(0);
    await execute(events, plain, 100);
    expect((await events.load(plain, 'a')).state).toBe(2_500 + 1_000 * round);
  }
});

it('a cached state is not used for a recreated stream', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const kind = counter(1);
  const events = await openEventStore({ store, journal });
  await execute(events, kind, 12);
  const otherStore = new MemoryStore();
  const other = await openEventStore({ store: otherStore, journal });
  await other.snapshot(kind, 'a');
  await other.close();
  // Recreates the stream with the same version, bypassing the event store.
  await journal.deleteStream('counter/a');
  const records = Array.from({ length: 12 }, () => ({ type: 'other' }));
  await journal.append([{ stream: 'counter/a', records }]);
  const strict = await openEventStore({ store: new MemoryStore(), journal });
  const types: string[] = [];
  const listing = aggregate('counter', {
    initialState: 0,
    decide: () => [],
    evolve: (state, event: { readonly type: string }) => {
      types.push(event.type);
      return state + 1;
    },
  });
  expect((await strict.load(listing, 'a')).version).toBe(12);
  expect(new Set(types)).toEqual(new Set(['other']));
  expect(await events.load(kind, 'a')).toMatchObject({ state: 12, version: 12, position: 26 });
  // Without the position check, the stale state goes undetected.
  const opener = new URL('../../src/open-event-store.ts', import.meta.url);
  const patched = await importPatched<{ openEventStore: typeof openEventStore }>(opener, {
    file: 'packages/eventstore/src/aggregate-loader.ts',
    find: ' || record.position !== start.position',
    replace: '',
  });
  const trusting = await patched.openEventStore({ store: otherStore, journal });
  expect((await trusting.load(kind, 'a')).position).toBe(12);
  await trusting.close();
  await strict.close();
  await events.close();
  await journal.close();
});

it('a truncated history is an error unless a snapshot covers it', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const kind = counter(1);
  const events = await openEventStore({ store, journal });
  await execute(events, kind, 25);
  await journal.retain('counter/a', { maxRecords: 15 });
  expect((await events.load(kind, 'a')).state).toBe(25);
  await events.close();
  const again = await openEventStore({ store, journal });
  expect((await again.load(kind, 'a')).state).toBe(25);
  const removed = { code: 'EVENTSTORE_EVENTS_REMOVED', stream: 'counter/a' };
  await expect(again.load(kind, 'a', { version: 20 })).rejects.toMatchObject(removed);
  await again.close();
  const changed = counter(100);
  const last = await openEventStore({ store, journal });
  await expect(last.execute(changed, 'a', undefined)).rejects.toMatchObject(removed);
  await last.close();
  await journal.close();
});

it('an aggregate loads as of any version or time, even if the clock went backwards', async () => {
  const clock = new ManualClock({ wallMs: 1_000_000 });
  const events = await openEventStore({ store: new MemoryStore(), clock });
  const at = async (wallMs: number, amount: number) => {
    clock.setWall(wallMs);
    await events.execute(payment, 'a', { amount });
  };
  await at(1_000_000, 1);
  await at(2_000_000, 10);
  await at(1_500_000, 100);
  await at(3_000_000, 1_000);
  const paid = async (past: Parameters<typeof events.load>[2]) =>
    (await events.load(payment, 'a', past)).state.paid;
  expect(await Promise.all([0, 1, 2, 3, 4].map((version) => paid({ version })))).toEqual([
    0, 1, 11, 111, 1_111,
  ]);
  expect(await paid({ atMs: 999_999 })).toBe(0);
  expect(await paid({ atMs: 1_999_999 })).toBe(1);
  // An event is never visible as of a time before its append.
  expect(await paid({ atMs: 2_000_000 })).toBe(111);
  expect(await paid({ atMs: 9_000_000 })).toBe(1_111);
  await expect(paid({ version: 5 })).rejects.toThrow(
    "version must be at most 4, the current version of 'payment/a', got 5",
  );
  await events.close();
});

it('old events are upcast to the current schema', async () => {
  const store = new MemoryStore();
  const total = (state: number, event: { readonly total?: number }): number => {
    if (event.total === undefined) throw new Error('no total');
    return state + event.total;
  };
  const opened = async <Event extends { readonly type: string }>(
    kind: Aggregate<number, Event, Event>,
    event: Event,
  ): Promise<number> => {
    const events = await openEventStore({ store });
    const { state } = await events.execute(kind, '17', event);
    await events.close();
    return state;
  };
  const decide = <Event>(event: Event): Event => event;
  const first = aggregate('order', {
    initialState: 0,
    decide: decide<{ readonly type: 'order-placed'; readonly euros: number }>,
    evolve: (state, { euros }) => state + euros,
  });
  expect(await opened(first, { type: 'order-placed', euros: 1 })).toBe(1);
  const renamed = [({ euros }: { euros: number }) => ({ type: 'placed', euros })];
  const toCents = ({ euros }: { euros: number }) => ({ type: 'placed', cents: euros * 100 });
  const toTotal = ({ cents }: { cents: number }) => ({ type: 'placed', total: cents });
  const second = aggregate('order', {
    initialState: 0,
    decide: decide<{ readonly type: 'placed'; readonly cents: number }>,
    evolve: (state, { cents }) => state + cents,
    upcast: { 'order-placed': renamed, placed: [toCents] },
  });
  expect(await opened(second, { type: 'placed', cents: 5 })).toBe(105);
  const third = aggregate('order', {
    initialState: 0,
    decide: decide<{ readonly type: 'placed'; readonly total: number }>,
    evolve: total,
    upcast: { 'order-placed': renamed, placed: [toCents, toTotal] },
  });
  expect(await opened(third, { type: 'placed', total: 7 })).toBe(112);
  // An older application rejects an unknown schema version instead of guessing.
  const events = await openEventStore({ store });
  const newer = { code: 'EVENTSTORE_UNREADABLE_EVENT', version: 3 };
  await expect(events.load(second, '17')).rejects.toMatchObject(newer);
  await expect(events.load(second, '17')).rejects.toThrow('a newer program wrote it');
  await events.close();
});

it('an unreadable event is not skipped, and affects no other aggregate', async () => {
  const store = new MemoryStore();
  const journal: Journal = await openJournal({ store });
  for (const stream of ['order/a', 'order/b']) {
    const records = Array.from({ length: 3_000 }, (_, i) => ({
      type: 'placed',
      data: { euros: i },
    }));
    await journal.append([{ stream, records }]);
  }
  const order = aggregate('order', {
    initialState: 0,
    decide: ({ cents }: { readonly cents: number }) => ({ type: 'placed', cents }),
    evolve: (state, { cents }) => state + cents,
    upcast: {
      placed: [
        ({ euros }: { euros: number }) => {
          if (euros === 2_345) throw new Error('which currency?');
          return { type: 'placed', cents: euros * 100 };
        },
      ],
    },
  });
  const sum = projection('sum', {
    of: order,
    initialValue: 0,
    project: (model) => model.update('events', (count) => count + 1),
  });
  const onProblem = (): void => {};
  const events = await openEventStore({ store, journal, projections: [sum], onProblem });
  const failure = { code: 'EVENTSTORE_UNREADABLE_EVENT', stream: 'order/a', version: 2_346 };
  await expect(events.load(order, 'a')).rejects.toMatchObject(failure);
  await expect(events.execute(order, 'a', { cents: 1 })).rejects.toThrow('which currency?');
  await expect(events.model(sum, { after: 6_000 })).rejects.toMatchObject(failure);
  await expect(events.model(sum)).rejects.toMatchObject(failure);
  expect(events.status().projections).toMatchObject([{ position: 2_345 }]);
  await expect(events.rebuild(sum)).rejects.toMatchObject(failure);
  expect((await events.load(order, 'a', { version: 2_345 })).version).toBe(2_345);
  expect((await events.execute(order, 'c', { cents: 1 })).state).toBe(1);
  await events.close();
  await journal.close();
});
