/** Tests of the ledger, the HTTP calls and the audit. */
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { audit, type Books } from '../src/audit.ts';
import type { Order } from '../src/checkout.ts';
import { Shop } from '../src/demo/shop.ts';
import { Refused, serve } from '../src/http.ts';
import { Ledger } from '../src/ledger.ts';

const move = { id: 'order-1', from: 'tea', to: 'sold', amount: 2 };

describe('a ledger', () => {
  const open = (store = new MemoryStore()): Promise<Ledger> => Ledger.open(store, { tea: 3 });

  it('applies a repeated move once, also after reopening', async () => {
    const store = new MemoryStore();
    for (let life = 0; life < 2; life += 1) {
      const ledger = await open(store);
      await Promise.all([ledger.move(move), ledger.move(move)]);
      expect(ledger.balances()).toEqual({ tea: 1, sold: 2 });
      await ledger.close();
    }
  });

  it('reverses a move once, and rejects a move that arrives after its reversal', async () => {
    const ledger = await open();
    await ledger.move(move);
    for (let time = 0; time < 2; time += 1) await ledger.back(move);
    expect(ledger.balances()).toEqual({ tea: 3, sold: 0 });
    await expect(ledger.move(move)).rejects.toThrow('taken back');
    await ledger.back({ id: 'order-2' });
    await expect(ledger.move({ ...move, id: 'order-2' })).rejects.toThrow('taken back');
  });

  it('rejects an overdraft and changes nothing', async () => {
    const ledger = await open();
    await expect(ledger.move({ ...move, amount: 4 })).rejects.toThrow('tea has too little left');
    expect(ledger.balances()).toEqual({ tea: 3 });
  });

  it('keeps rejecting a rejected move after funds have arrived', async () => {
    const ledger = await open();
    await ledger.move(move);
    const late = { ...move, id: 'order-2' };
    await expect(ledger.move(late)).rejects.toThrow('too little');
    await ledger.back(move);
    await expect(ledger.move(late)).rejects.toThrow('too little');
    expect(ledger.balances()).toEqual({ tea: 3, sold: 0 });
  });
});

it('a service responds with 404 to an unknown route', async () => {
  const port = await serve({}, { port: 0 });
  expect((await fetch(`http://127.0.0.1:${port}/nothing`)).status).toBe(404);
});

it('the shop retries transient failures, but not rejections', async () => {
  let asked = 0;
  const refuse = (error: Error) => () => {
    asked += 1;
    throw error;
  };
  const routes = { move: refuse(new Refused('sold out')), back: refuse(new Error('broken')) };
  const shop = new Shop(1);
  shop.workers.goods.port = await serve(routes, { port: 0 });
  await expect(shop.ask('goods', 'move')).rejects.toThrow('sold out');
  await expect(shop.ask('goods', 'back')).rejects.toThrow('500 broken');
  await expect(shop.ask('goods', 'nothing')).rejects.toThrow('404');
  expect(asked).toBe(2);
  // Half of its requests fail, and half of those take effect.
  shop.workers.money.port = await serve({ ping: () => 'pong' }, { port: 0, failures: 50 });
  for (let i = 0; i < 20; i += 1) expect(await shop.ask('money', 'ping')).toBe('pong');
  await shop.close();
});

describe('the audit', () => {
  const order = (id: string): Order => {
    return { id, customer: 'ada', item: 'tea', quantity: 2, cents: 900, day: '2030-01-01' };
  };
  const asked = [order('1'), order('2')];
  const books: Books = {
    orders: [
      { ...order('1'), status: 'completed' },
      { ...order('2'), status: 'cancelled' },
    ],
    sales: [{ key: '2030-01-01', value: 900 }],
    goods: { opening: { tea: 5 }, now: { tea: 3, sold: 2 } },
    money: { opening: { ada: 2_000 }, now: { ada: 1_100, shop: 900 } },
    parcels: { opening: { stamps: 9 }, now: { stamps: 8, sent: 1 } },
  };

  it('finds no discrepancy in correct books', () => expect(audit(asked, books)).toEqual([]));

  it.each<[string, Partial<Books>, RegExp]>([
    ['an unknown order', { orders: books.orders.slice(0, 1) }, /order 2 has not ended/],
    ['missing goods', { goods: { ...books.goods, now: { tea: 1, sold: 2 } } }, /'tea' has 1/],
    ['a double charge', { money: { ...books.money, now: { ada: 200, shop: 1_800 } } }, /'ada' has/],
    ['a second parcel', { parcels: { ...books.parcels, now: { stamps: 7, sent: 2 } } }, /'sent'/],
    ['a sale that was counted twice', { sales: [{ key: '2030-01-01', value: 1_800 }] }, /sales of/],
  ])('finds %s', (_, wrong, sentence) => {
    expect(audit(asked, { ...books, ...wrong }).join('\n')).toMatch(sentence);
  });
});
