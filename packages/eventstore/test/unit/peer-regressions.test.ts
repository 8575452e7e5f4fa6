/** Regression tests for bugs reported against other libraries. Each title cites its report. */
import { ManualClock } from '@ds/clock/memory';
import { follow, type Journal, openJournal } from '@ds/journal';
import type { KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { type EventStore, openEventStore, type Projection, projection } from '../../src/index.ts';
import { payment } from './shop.ts';

/** All amounts, in the order in which they were seen. */
function ledger(isBroken: (amount: number) => boolean = () => false): Projection<number[]> {
  return projection('ledger', {
    of: payment,
    initialValue: [] as number[],
    project: (model, { amount }) => {
      if (isBroken(amount)) throw new Error('bad luck');
      model.update('all', (amounts) => [...amounts, amount]);
    },
  });
}

const pay = (events: EventStore, amount: number, id?: string) =>
  events.execute(payment, 'a', { amount }, id === undefined ? {} : { id });

it('a slow append is never mistaken for a gap (JasperFx/marten#3122)', async () => {
  const clock = new ManualClock();
  const store = new MemoryStore();
  let release = (): void => {};
  const held = new Promise<void>((resolve) => {
    release = resolve;
  });
  let isSlow = false;
  const slow: KeyValueStore = new Proxy(store, {
    get(target, name) {
      if (name === 'write') {
        return async (...args: Parameters<KeyValueStore['write']>) => {
          if (isSlow && args[1]?.durable) await held;
          return target.write(...args);
        };
      }
      const value = Reflect.get(target, name) as unknown;
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  const all = ledger();
  const events = await openEventStore({ store: slow, clock, projections: [all] });
  const { position } = await pay(events, 1);
  await events.model(all, { after: position });
  isSlow = true;
  const late = [pay(events, 2), events.execute(payment, 'b', { amount: 3 })];
  await clock.run(60_000);
  expect((await events.model(all)).get('all')).toEqual([1]);
  isSlow = false;
  release();
  const after = Math.max(...(await Promise.all(late)).map((each) => each.position));
  const seen = (await events.model(all, { after })).get('all');
  expect([...seen!].sort()).toEqual([1, 2, 3]);
  await events.close();
});

it('a rolled-back append stops no projection (JasperFx/marten#2245)', async () => {
  const all = ledger();
  const strict = projection('strict', {
    of: payment,
    inline: true,
    initialValue: 0,
    project: (_, { amount }) => {
      if (amount < 0) throw new Error('nobody pays less than nothing');
    },
  });
  const events = await openEventStore({ store: new MemoryStore(), projections: [all, strict] });
  const amounts = [1, -1, 2, -2, -3, 3];
  await Promise.allSettled(amounts.map((amount) => pay(events, amount)));
  const { position } = await pay(events, 4);
  expect((await events.model(all, { after: position })).get('all')).toEqual([1, 2, 3, 4]);
  await events.close();
});

it('an interrupted projection resumes at the same event (kurrent-io/KurrentDB#1301)', async () => {
  const store = new MemoryStore();
  const onProblem = (): void => {};
  const broken = ledger((amount) => amount === 3);
  const first = await openEventStore({ store, projections: [broken], onProblem });
  const paid = await Promise.all([1, 2, 3, 4].map((amount) => pay(first, amount)));
  const { position } = paid.at(-1)!;
  await expect(first.model(broken, { after: position })).rejects.toThrow('bad luck');
  await first.close();
  const mended = ledger();
  const second = await openEventStore({ store, projections: [mended] });
  expect((await second.model(mended, { after: position })).get('all')).toEqual([1, 2, 3, 4]);
  await second.close();
});

it('a command that is sent twice takes effect once (kurrent-io/KurrentDB#1898)', async () => {
  const events = await openEventStore({ store: new MemoryStore() });
  const first = await pay(events, 7, 'request-1');
  expect(first.events.length).toBe(1);
  for (let time = 0; time < 3; time += 1) {
    const again = await pay(events, 7, 'request-1');
    expect(again).toMatchObject({ state: { paid: 7 }, version: 1, events: [] });
  }
  const ids = ['request-2', 'request-1', 'request-2', 'request-3'];
  await Promise.all(ids.map((id) => pay(events, 1, id)));
  expect(await events.load(payment, 'a')).toMatchObject({ state: { paid: 9 }, version: 3 });
  await events.close();
});

it('a rebuild cannot write to the journal (JasperFx/marten#3826)', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const all = ledger();
  const calls: string[] = [];
  const watched = new Proxy<Journal>(journal, {
    get(target, name) {
      const value = Reflect.get(target, name) as unknown;
      if (typeof value !== 'function') return value;
      return (...args: unknown[]) => {
        calls.push(String(name));
        return value.apply(target, args);
      };
    },
  });
  const events = await openEventStore({ store, journal: watched, projections: [all] });
  const { position } = await pay(events, 1);
  await events.model(all, { after: position });
  calls.length = 0;
  await events.rebuild(all);
  expect(new Set(calls)).toEqual(new Set(['read']));
  expect((await events.load(payment, 'a')).version).toBe(1);
  await events.close();
  await journal.close();
});

it('a rebuild repeats no side effects (AxonFramework/AxonFramework#3604)', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const all = ledger();
  const events = await openEventStore({ store, journal, projections: [all] });
  const mails: unknown[] = [];
  const controller = new AbortController();
  const send = follow(journal, {
    name: 'mailer',
    category: 'payment',
    signal: controller.signal,
    handle: ({ data }) => {
      mails.push(data);
      if (mails.length === 3) controller.abort(new Error('enough'));
    },
  });
  await pay(events, 1);
  await pay(events, 2);
  await events.rebuild(all);
  await pay(events, 3);
  await expect(send).rejects.toThrow('enough');
  expect(mails).toEqual([{ amount: 1 }, { amount: 2 }, { amount: 3 }]);
  await events.close();
  await journal.close();
});
