import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { aggregate, openEventStore } from '../../src/index.ts';

type AccountEvent =
  | { readonly type: 'deposited'; readonly amount: number }
  | { readonly type: 'withdrawn'; readonly amount: number };

const account = aggregate('account', {
  initialState: { balance: 0 },
  decide: ({ amount }: { readonly amount: number }, { balance }): AccountEvent => {
    if (balance + amount < 0) throw new Error(`only ${balance} left`);
    return amount > 0 ? { type: 'deposited', amount } : { type: 'withdrawn', amount: -amount };
  },
  evolve: ({ balance }, { type, amount }) => {
    return { balance: type === 'deposited' ? balance + amount : balance - amount };
  },
});

it('a command needs no type field', async () => {
  const cart = aggregate('cart', {
    initialState: { items: 0 },
    decide: ({ count }) => ({ type: 'added', count }),
    evolve: ({ items }, { count }) => ({ items: items + count }),
  });
  const events = await openEventStore({ store: new MemoryStore() });
  const { state } = await events.execute(cart, 'ada', { count: 2 });
  expect(state).toEqual({ items: 2 });
  await events.close();
});

it('a command is decided on all earlier events', async () => {
  const store = new MemoryStore();
  const events = await openEventStore({ store });
  const first = await events.execute(account, 'ada', { amount: 40 });
  expect(first).toEqual({
    state: { balance: 40 },
    version: 1,
    position: 1,
    events: [{ type: 'deposited', amount: 40 }],
  });
  const both = await Promise.allSettled([
    events.execute(account, 'ada', { amount: -30 }),
    events.execute(account, 'ada', { amount: -30 }),
  ]);
  expect(both.map(({ status }) => status)).toEqual(['fulfilled', 'rejected']);
  expect(String((both[1] as PromiseRejectedResult).reason)).toBe('Error: only 10 left');
  expect(await events.load(account, 'ada')).toMatchObject({ state: { balance: 10 }, version: 2 });
  expect(await events.load(account, 'bob')).toEqual({
    state: { balance: 0 },
    version: 0,
    position: 0,
  });
  await events.close();
});

it('a command is decided again after a version conflict', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const events = await openEventStore({ store, journal });
  await events.execute(account, 'ada', { amount: 40 });
  const others = Array.from({ length: 20 }, () =>
    journal.append([
      { stream: 'account/ada', records: [{ type: 'withdrawn', data: { amount: 1 } }] },
    ]),
  );
  const mine = Array.from({ length: 20 }, async () => {
    await undefined;
    return events.execute(account, 'ada', { amount: -3 }).catch(() => undefined);
  });
  await Promise.all([...others, ...mine]);
  const { state } = await events.load(account, 'ada');
  expect(state.balance).toBe(2);
  await events.close();
  await journal.close();
});

it('command and event types are inferred from decide', async () => {
  const events = await openEventStore({ store: new MemoryStore() });
  // @ts-expect-error: an account takes an amount
  await expect(events.execute(account, 'ada', { sum: 1 })).rejects.toThrow(TypeError);
  const { events: happened } = await events.execute(account, 'ada', { amount: 1 });
  // @ts-expect-error: no account is closed
  expect(happened[0]?.type === 'closed').toBe(false);
  await events.close();
});
