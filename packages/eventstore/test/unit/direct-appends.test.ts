/** Events reach the journal of an inline projection without passing through `execute`. */
import { ManualClock } from '@ds/clock/memory';
import { type Journal, openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { openEventStore, projection } from '../../src/index.ts';
import { order, payment, place } from './shop.ts';

/** Depends on every event and on their order. */
const fold = (hash: number, amount: number): number => (hash * 31 + amount) % 1_000_003;

const ledger = projection('ledger', {
  of: [order, payment],
  inline: true,
  initialValue: 0,
  project: (model, event) => {
    if (event.type === 'cancelled') throw new Error('not supported');
    model.update('hash', (hash) => fold(hash, event.type === 'paid' ? event.amount : event.total));
  },
  forget: (model) => model.update('deleted', (count) => count + 1),
});

/** A wrapper that has only the methods of the port. */
function portOf(journal: Journal): Journal {
  return new Proxy(journal, {
    get(target, name) {
      const value = name === 'precedingRecords' ? undefined : Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

async function setUp(wrap = (journal: Journal) => journal, store = new MemoryStore()) {
  // With the system clock, readers yield to timers, which writers that never pause would starve.
  const clock = new ManualClock();
  const journal = await openJournal({ store, clock });
  const events = await openEventStore({ store, journal: wrap(journal), projections: [ledger] });
  const append = (stream: string, type: string, ...data: object[]) =>
    journal.append([{ stream, records: data.map((each) => ({ type, data: each })) }]);
  return {
    store,
    clock,
    journal,
    events,
    append,
    pay: (id: string, amount: number) => append(`payment/${id}`, 'paid', { amount }),
    async expectAllInOrder(): Promise<void> {
      let hash = 0;
      for await (const page of journal.read()) {
        for (const { stream, data } of page) {
          const { amount, total } = data as { amount?: number; total?: number };
          if (!stream.startsWith('other/')) hash = fold(hash, amount ?? total!);
        }
      }
      expect((await events.model(ledger)).get('hash')).toBe(hash);
    },
  };
}

describe.each([
  ['the embedded journal', undefined],
  ['a wrapped journal', portOf],
])('on %s, an inline projection', (_, wrap) => {
  it('applies a direct event before the next command', async () => {
    const { events, pay, expectAllInOrder } = await setUp(wrap);
    await events.execute(payment, 'a', { amount: 1 });
    await pay('b', 2);
    await events.execute(order, 'a', place(3));
    await expectAllInOrder();
  });

  it('applies direct events and deletions before it is read', async () => {
    const { journal, events, pay, expectAllInOrder } = await setUp(wrap);
    await pay('a', 2);
    await expectAllInOrder();
    await journal.deleteStream('payment/a');
    expect((await events.model(ledger)).get('deleted')).toBe(1);
  });

  it('applies a long backlog, despite retention in other categories', async () => {
    const { journal, events, append, expectAllInOrder } = await setUp(wrap);
    await events.execute(payment, 'a', { amount: 1 });
    await append('other/a', 'noted', {}, {});
    await journal.retain('other/a', { maxRecords: 1 });
    for (const id of ['b', 'c', 'd']) {
      const amounts = Array.from({ length: 400 }, (_, amount) => ({ amount }));
      await append(`payment/${id}`, 'paid', ...amounts);
      await append(`order/${id}`, 'placed', { total: 7 });
    }
    await events.execute(payment, 'a', { amount: 3 });
    await expectAllInOrder();
  });

  it('stops at a direct event on which it throws', async () => {
    const { journal, events, append } = await setUp(wrap);
    await append('order/a', 'cancelled', {});
    const failure = { code: 'EVENTSTORE_PROJECTION_FAILED', stream: 'order/a' };
    await expect(events.execute(payment, 'a', { amount: 1 })).rejects.toMatchObject(failure);
    await expect(events.model(ledger)).rejects.toMatchObject(failure);
    expect(await journal.head('payment/a')).toBe(0);
    await events.delete(order, 'a');
    await events.execute(payment, 'a', { amount: 1 });
    expect((await events.model(ledger)).get('hash')).toBe(1);
  });
});

it('a command that a direct event has made a duplicate skips no event', async () => {
  const { journal, events, pay, expectAllInOrder } = await setUp();
  await pay('a', 1);
  const records = [{ type: 'paid', data: { amount: 2 }, id: 'request' }];
  await journal.append([{ stream: 'payment/b', records }]);
  const executed = await events.execute(payment, 'b', { amount: 2 }, { id: 'request' });
  expect(executed.events).toEqual([]);
  await expectAllInOrder();
});

it('a direct event may share a commit with the commands before and after it', async () => {
  let direct: Promise<unknown> | undefined;
  const { events, pay, expectAllInOrder } = await setUp(
    (journal) =>
      new Proxy(journal, {
        get: (target, name) => {
          if (name !== 'append') return Reflect.get(target, name)?.bind?.(target) ?? target.store;
          return (...given: Parameters<Journal['append']>) => {
            const appending = target.append(...given);
            direct ??= pay('direct', 2);
            return appending;
          };
        },
      }),
  );
  await Promise.all([1, 3, 4].map((amount) => events.execute(payment, `${amount}`, { amount })));
  await direct;
  await expectAllInOrder();
});

describe.each(['a command', 'model'])('a tombstone that has expired before %s', (next) => {
  async function expire(stream: string) {
    const { clock, journal, events, append, pay } = await setUp();
    for (const id of ['a', 'b']) await events.execute(order, id, place(1));
    await append('other/a', 'noted', {});
    await journal.deleteStream(stream);
    await clock.advance(31 * 24 * 3_600_000);
    // A deletion expires the old tombstones.
    await append('other/b', 'noted', {});
    await journal.deleteStream('other/b');
    await (stream === 'other/a' ? pay('a', 2) : append('order/c', 'placed', { total: 2 }));
    if (next === 'a command') await events.execute(order, 'd', place(3));
    return (await events.model(ledger)).get('hash');
  }

  it('does not matter in another category', async () => {
    expect(await expire('other/a')).toBe(
      (next === 'model' ? [1, 1, 2] : [1, 1, 2, 3]).reduce(fold),
    );
  });

  it('is reported if the projection has missed it', async () => {
    await expect(expire('order/a')).rejects.toMatchObject({ code: 'JOURNAL_REMOVED' });
  });
});

it('commands proceed in journal order while direct writers never pause', async () => {
  const { events, pay, append, expectAllInOrder } = await setUp();
  let isDone = false;
  const writers = [0, 1, 2].map(async (writer) => {
    for (let amount = 0; !isDone && amount < 5_000; amount += 1) {
      await (writer === 0 ? append('other/a', 'noted', {}) : pay(`direct-${writer}`, amount));
    }
    return isDone;
  });
  for (let id = 0; id < 20; id += 1) {
    const paying = events.execute(payment, 'a', { amount: id });
    await Promise.all([paying, events.execute(order, `${id}`, place(id))]);
    if (id % 5 === 0) await events.model(ledger);
  }
  isDone = true;
  expect(await Promise.all(writers)).toEqual([true, true, true]);
  await expectAllInOrder();
});

it('after a crash, a process without the projection may recreate the last stream', async () => {
  const { store, events } = await setUp();
  await events.execute(payment, 'a', { amount: 1 });
  const copy = new MemoryStore();
  await copy.write(Array.from(store.range(), ({ key, value }) => ({ type: 'put', key, value })));
  const without = await openEventStore({ store: copy });
  await without.execute(payment, 'b', { amount: 2 });
  await without.delete(payment, 'a');
  await without.execute(payment, 'a', { amount: 3 });
  await without.close();
  const model = await (await setUp(undefined, copy)).events.model(ledger);
  expect([model.get('hash'), model.get('deleted')]).toEqual([[1, 2, 3].reduce(fold), 1]);
});
