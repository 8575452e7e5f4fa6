/** Typed stores, schemas and timeouts, on a member and on a client. */
import { scan, update } from '@ds/kv';
import { afterAll, describe, expect, expectTypeOf, it } from 'vitest';
import { z } from 'zod';
import type { StandardSchema, StoreHandle } from '../../src/index.ts';
import { serviceContexts } from '../../src/services/service-context.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const cluster = new SimulatedCluster();
afterAll(() => cluster[Symbol.asyncDispose]());
const processes = { member: await cluster.member('a'), client: await cluster.connect('x') };
const run = <T>(steps: () => Promise<T>): Promise<T> => cluster.run(steps());

const Order = z.object({ user: z.string().toLowerCase(), total: z.number().positive() });
type Order = z.infer<typeof Order>;
const ORDER: Order = { user: 'ada', total: 4 };
const INVALID: Order = { user: 'ada', total: -1 };
const DEFINITION = {
  topology: 'raft',
  changes: true,
  indexes: { byUser: { fields: 'user' } },
} as const;
const SCHEMAS = { synchronous: Order, asynchronous: Order.refine(async () => true) };

describe.each(['member', 'client'] as const)('on a %s', (kind) => {
  const db = processes[kind];
  const { clock, random } = serviceContexts.get(db)!;
  const ports = { clock, random };

  it('the type of the values reaches every call', () =>
    run(async () => {
      const orders = await db.store<Order>(kind, DEFINITION, { encoding: 'json' });
      await orders.put('1', ORDER);
      const values = [
        (await orders.get('1'))!.value,
        (await orders.range()).entries[0]!.value,
        (await orders.query('byUser', { eq: 'ada' })).entries[0]!.value,
        await update(orders, '1', (order) => order!, ports),
        ...(await orders.transaction(async (tx) => [
          (await tx.get('1'))!,
          (await tx.range())[0]!.value,
          (await tx.query('byUser'))[0]!.value,
        ])),
      ];
      expectTypeOf(values).toEqualTypeOf<Order[]>();
      for await (const { value } of scan(orders)) {
        expectTypeOf(value).toEqualTypeOf<Order>();
        values.push(value);
      }
      for await (const change of orders.changes()) {
        if (change.type !== 'put') break;
        expectTypeOf(change.value).toEqualTypeOf<Order>();
        values.push(change.value);
      }
      expect(values).toEqual(Array(9).fill(ORDER));

      // @ts-expect-error: not an order
      await orders.put('2', { user: 1 });
      // @ts-expect-error: not an order
      await orders.batch([{ type: 'put', key: '2', value: 'text' }]);
      // @ts-expect-error: not an order
      await orders.transaction((tx) => tx.put('2', 7));
      // @ts-expect-error: without an encoding, the values would be bytes
      await db.store<Order>(kind);
      const parsing = z.string().transform(Number);
      // @ts-expect-error: the schema would reject its own output
      await db.store(kind, undefined, { schema: parsing });
    }));

  it('update never applies a transform to its own output, and put still applies it', () =>
    run(async () => {
      let stamps = 0;
      const cents = (euros: z.ZodNumber) => euros.transform((price) => price * 100);
      for (const [name, price] of Object.entries({ any: z.number(), low: z.number().max(500) })) {
        const schema = z.object({
          price: cents(price),
          name: z.string().toLowerCase(),
          stamp: z.number().transform(() => ++stamps),
        });
        const products = await db.store(`${kind}-${name}`, { topology: 'raft' }, { schema });
        await update(products, 'tea', () => ({ price: 1, name: 'Tea', stamp: 0 }), ports);
        await products.put('tea', { price: 2, name: 'Tea', stamp: 0 });
        const change = (fields: object) =>
          update(products, 'tea', (product) => ({ ...product!, ...fields }), ports);
        await expect(change({ name: 'x' })).rejects.toMatchObject({
          code: 'KV_INVALID_VALUE',
          cause: [{ path: ['price'] }],
        });
        await update(products, 'tea', (product) => Object.assign(product!, { price: 3 }), ports);
        expect((await products.get('tea'))!.value.price).toBe(300);
        await change({ name: 'Green', price: 2 });
        const { value } = (await products.get('tea'))!;
        expect(value).toEqual({ price: 200, name: 'green', stamp: stamps });
      }
    }));

  const lines = z.array(z.object({ price: z.number().transform((euros) => 100 * euros) }));
  const Basket = z.object({ cart: lines, saved: lines });
  type Change = (basket: z.output<typeof Basket>) => z.input<typeof Basket>;

  /** Changes a basket with prices of 1 and 100 euros. Returns its cents, or the refused field. */
  async function changeBasket(change: Change, unchangedFields?: 'keep' | 'transform') {
    const baskets = await db.store(
      'baskets',
      { topology: 'raft' },
      { schema: Basket, unchangedFields },
    );
    await baskets.put('ada', { cart: [{ price: 1 }, { price: 100 }], saved: [] });
    try {
      await update(baskets, 'ada', (basket) => change(basket!), ports);
    } catch (error) {
      expect(String(error)).toContain('convert values before the write');
      return Object(error).cause[0].path.join('.');
    }
    const { cart, saved } = (await baskets.get('ada'))!.value;
    return [...cart, ...saved].map(({ price }) => price);
  }

  it('prices of 1 and 100 euros that are converted back are stored, with one warning', () =>
    run(async () => {
      const change: Change = ({ cart }) => ({
        cart: [...cart.map(({ price }) => ({ price: price / 100 })), { price: 4 }],
        saved: [],
      });
      const earlier = cluster.alerts.length;
      for (const option of [undefined, undefined, 'transform'] as const) {
        expect(await changeBasket(change, option)).toEqual([100, 10_000, 400]);
      }
      const warning = expect.stringMatching(/cart.1.price.*converted already.*before the write$/);
      expect(cluster.alerts.slice(earlier)).toEqual(kind === 'member' ? [warning] : []);
    }));

  it.each<[string, Change]>([
    ['cart.1.price', ({ cart }) => ({ cart: [{ price: 4 }, cart.shift()!], saved: [] })],
    ['saved.0.price', ({ cart }) => ({ cart: [{ price: 4 }], saved: [cart[0]!] })],
  ])('an object that moves to %s is converted again only on request', (path, change) =>
    run(async () => {
      expect(await changeBasket(change)).toBe(path);
      expect(await changeBasket(change, 'keep')).toBe(path);
      expect(await changeBasket(change, 'transform')).toEqual([400, 10_000]);
    }),
  );

  it('an object that is both edited and moved is not converted again', () =>
    run(async () => {
      const change: Change = ({ cart }) => ({
        cart: [],
        saved: [Object.assign(cart[0]!, { note: 'later' })],
      });
      expect(await changeBasket(change)).toBe('saved.0.price');
      expect(await changeBasket(change, 'keep')).toBe('saved.0.price');
    }));

  // A simulated client's alerts are not recorded.
  it.each([
    [undefined, 0, Number(kind === 'member')],
    ['transform', 0, 0],
    ['keep', 0.19, 0],
  ] as const)(
    'with unchangedFields %s, a rounded rate becomes %d, with %i warnings',
    (unchangedFields, rate, warnings) =>
      run(async () => {
        const schema = z.object({
          rate: z.number().transform((percent) => Math.round(percent) / 100),
          stock: z.number().min(0),
        });
        const products = await db.store('rates', { topology: 'raft' }, { schema, unchangedFields });
        const restock = (stock: number) =>
          update(products, 'tea', (product) => ({ ...product!, stock }), ports);
        const earlier = cluster.alerts.length;
        for (const stock of [4, 3]) {
          await products.put('tea', { rate: 19, stock: 5 });
          await restock(stock);
          expect((await products.get('tea'))!.value).toEqual({ rate, stock });
        }
        await expect(restock(-1)).rejects.toMatchObject({ cause: [{ path: ['stock'] }] });
        const warning = expect.stringMatching(/'rates'.*field .rate.*before the write$/);
        expect(cluster.alerts.slice(earlier)).toEqual(Array(warnings).fill(warning));
      }),
  );

  it.each(['synchronous', 'asynchronous'] as const)(
    'a %s schema guards every write, and its output is stored',
    (timing) =>
      run(async () => {
        const orders = await db.store(`${kind}-${timing}`, DEFINITION, { schema: SCHEMAS[timing] });
        expectTypeOf(orders).toEqualTypeOf<StoreHandle<Order>>();
        const loud = { user: 'ADA', total: 4 };
        await orders.put('1', loud);
        await orders.batch([{ type: 'put', key: '2', value: loud }]);
        const seen = await orders.transaction((tx) => {
          void tx.put('3', loud);
          void tx.put('gone', loud);
          void tx.delete('gone');
          return tx.get('3');
        });
        expect(seen).toEqual(ORDER);

        const invalid = { code: 'KV_INVALID_VALUE', cause: [{ path: ['total'] }] };
        await expect(orders.put('1', INVALID)).rejects.toThrow(/key .1. .*\(total: .+\); nothing/);
        await expect(update(orders, '1', () => INVALID, ports)).rejects.toMatchObject(invalid);
        const batch = orders.batch([
          { type: 'delete', key: '1' },
          { type: 'put', key: '4', value: INVALID },
        ]);
        await expect(batch).rejects.toMatchObject({ ...invalid, index: 1 });
        const ignoring = orders.transaction(async (tx) => {
          await tx.delete('1');
          await tx.put('4', INVALID).catch(() => {});
        });
        await expect(ignoring).rejects.toMatchObject({ code: 'TXN_INVALID_VALUE', keys: ['4'] });
        const hasty = orders.transaction((tx) => void tx.put('4', INVALID));
        await expect(hasty).rejects.toMatchObject({ code: 'TXN_INVALID_VALUE' });
        await expect(orders.increment('n')).rejects.toMatchObject({ code: 'KV_UNSUPPORTED' });

        const { entries } = await orders.range();
        expect(entries).toMatchObject(['1', '2', '3'].map((key) => ({ key, value: ORDER })));
      }),
  );

  it('a schema that cannot work is rejected', async () => {
    const open = (options: object) => db.store('never', DEFINITION, options);
    await expect(open({ schema: {} })).rejects.toThrow('must be a Standard Schema');
    await expect(open({ schema: Order, encoding: 'text' })).rejects.toThrow("encoding 'json'");
  });
});

it('a schema may be a function, and name its path by segments', () =>
  run(async () => {
    const issues = Array(5).fill({ message: 'wrong', path: [{ key: 'items' }, 0] });
    const schema: StandardSchema<number> = Object.assign(() => {}, {
      '~standard': { version: 1 as const, validate: (value: unknown) => ({ value, issues }) },
    });
    const store = await processes.member.store(
      'leaderless',
      { topology: 'leaderless' },
      { schema },
    );
    await expect(store.put('k', 1)).rejects.toThrow('items.0: wrong; and 2 more)');
  }));

it('a conflict of definitions names only the indexes that differ', () =>
  run(async () => {
    const same = { fields: 'same' };
    const open = (indexes: object) =>
      processes.client.store('conflict', { topology: 'raft', indexes: { same, ...indexes } });
    await open({ email: { fields: 'email' }, old: same });
    await expect(open({ email: { fields: 'mail' }, added: same })).rejects.toThrow(
      `definition: fields of index 'email' is ["email"], not ["mail"]; it also has the index 'old'; it has no index 'added'. Omit`,
    );
  }));

it('without a majority, every call ends after its timeoutMs', async () => {
  const all = Object.values(processes);
  const open = all.map((db) => db.store<Order>('timed', DEFINITION, { encoding: 'json' }));
  const stores = await cluster.run(Promise.all(open));
  const options = { timeoutMs: 300 };
  await cluster.run(stores[0]!.put('k', ORDER, { timeoutMs: 5_000, if: 'absent' }));
  await expect(stores[0]!.get('k', { timeoutMs: -1 })).rejects.toThrow('timeoutMs must be');
  for (const id of ['b', 'c']) cluster.world.crash(id);
  await cluster.world.runFor(2_000);

  const codes: string[] = [];
  const note = (call: Promise<unknown>): void => void call.catch(({ code }) => codes.push(code));
  for (const store of stores) {
    [store.get('k', options), store.range({}, options), store.query('byUser', {}, options)].map(
      note,
    );
  }
  await cluster.world.runFor(400);
  expect(codes.splice(0)).toEqual(Array(6).fill('KV_UNAVAILABLE'));

  for (const store of stores) {
    note(store.put('k', ORDER, options));
    note(store.delete('k', options));
    note(store.batch([{ type: 'delete', key: 'k' }], options));
    note(store.increment('n', 1, options));
  }
  await cluster.world.runFor(400);
  expect(codes.splice(0)).toEqual(Array(8).fill(expect.stringMatching(/KV_UN(CERTAIN|AVAILABLE)/)));

  for (const db of all) note(db.store('new', DEFINITION, options));
  await cluster.world.runFor(400);
  expect(codes).toEqual(['CLUSTER_TIMEOUT', 'CLUSTER_TIMEOUT']);
});
