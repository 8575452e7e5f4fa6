/** Typed stores, schemas and timeouts, on a member and on a client. */
import { scan, update } from '@ds/kv';
import { afterAll, describe, expect, expectTypeOf, it } from 'vitest';
import { z } from 'zod';
import {
  collection,
  openCollections,
  type StandardSchema,
  type StoreHandle,
} from '../../src/index.ts';
import { serviceContexts } from '../../src/services/service-context.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const cluster = new SimulatedCluster();
afterAll(() => cluster[Symbol.asyncDispose]());
const processes = { member: await cluster.member('a'), client: await cluster.connect('x') };
const run = <T>(steps: () => Promise<T>): Promise<T> => cluster.run(steps());

const Order = z.object({ user: z.string().toLowerCase(), total: z.number().positive().default(4) });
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

  let salts = 0;
  const CONVERSIONS = {
    cents: [2, z.number().transform((euros) => euros * 100)],
    'bounded cents': [
      2,
      z
        .number()
        .max(100)
        .transform((euros) => euros * 100),
    ],
    'a rounded rate': [19, z.number().transform((percent) => Math.round(percent) / 100)],
    'a salted hash': [7, z.number().transform((password) => password + ++salts)],
  } as const;

  it.each(Object.entries(CONVERSIONS))('no entrance converts %s again', (_, [input, field]) =>
    run(async () => {
      const schema = z.object({ field, stock: z.number() });
      const plain = await db.store('products', { topology: 'raft' }, { encoding: 'json' });
      const products = await db.store('products', undefined, { schema });
      const shop = await openCollections(db, 'products', { teas: collection({ schema }) });
      const [key, value] = ['teas/green', schema.parse({ field: input, stock: 5 })];
      await plain.put(key, value);
      const stored = await plain.get(key);
      for (const write of [
        () => products.put(key, value),
        () => products.batch([{ type: 'put', key, value }]),
        () => update(products, key, (product) => ({ ...product!, stock: 4 }), ports),
        () => update(products, key, (product) => Object.assign(product!, { stock: 4 }), ports),
        () => products.transaction(async (tx) => tx.put(key, (await tx.get(key))!)),
        () => shop.teas.put('green', value),
        () => shop.transaction(async (tx) => tx.teas.put('green', (await tx.teas.get('green'))!)),
      ]) {
        await expect(write()).rejects.toMatchObject({
          code: expect.stringMatching(/^(KV|TXN)_INVALID_VALUE$/),
          cause: [{ path: ['field'] }],
        });
      }
      expect(await plain.get(key)).toEqual(stored);
    }),
  );

  it('a schema adds the fields that a write omits, and accepts what it has parsed', () =>
    run(async () => {
      const Line = z
        .object({ name: z.string().toLowerCase(), count: z.number(), total: z.number().optional() })
        .transform((line) => ({ ...line, total: 3 * line.count }));
      const lines = await db.store('lines', { topology: 'raft' }, { schema: Line });
      await lines.put('a', { name: 'tea', count: 1 } as never);
      expect((await lines.get('a'))!.value.total).toBe(3);

      const changed = (line?: z.output<typeof Line>) => ({ ...line!, name: 'Green', count: 2 });
      await expect(update(lines, 'a', changed, ports)).rejects.toThrow(
        'name: the schema would change this value; call schema.parse first',
      );
      await update(lines, 'a', (line) => Line.parse(changed(line)), ports);
      expect((await lines.get('a'))!.value).toEqual({ name: 'green', count: 2, total: 6 });
    }));

  it('no entrance lets an older schema drop a field', () =>
    run(async () => {
      const schema = z.object({ contacts: z.array(z.object({ name: z.string() })) });
      const newer = await db.store('people', { topology: 'raft' }, { encoding: 'json' });
      const older = await db.store('people', undefined, { schema });
      const shop = await openCollections(db, 'people', { users: collection({ schema }) });
      const value = { contacts: [{ name: 'bob' }, { name: 'eve', phone: '555-0100' }] };
      const key = 'users/ada';
      await newer.put(key, value);
      for (const write of [
        () => older.put(key, value),
        () => older.batch([{ type: 'put', key, value }]),
        () => update(older, key, (user) => ({ ...user! }), ports),
        () => older.transaction(async (tx) => tx.put(key, (await tx.get(key))!)),
        () => shop.users.put('ada', value),
        () => shop.transaction(async (tx) => tx.users.put('ada', (await tx.users.get('ada'))!)),
      ]) {
        await expect(write()).rejects.toThrow('contacts.1.phone: the schema would drop this field');
      }
      expect((await newer.get(key))!.value).toEqual(value);
    }));

  it.each(['synchronous', 'asynchronous'] as const)(
    'a %s schema guards every write, and its output is stored',
    (timing) =>
      run(async () => {
        const orders = await db.store(`${kind}-${timing}`, DEFINITION, { schema: SCHEMAS[timing] });
        expectTypeOf(orders).toEqualTypeOf<StoreHandle<Order>>();
        const partial = { user: 'ada' } as Order;
        await orders.put('1', partial);
        await orders.batch([{ type: 'put', key: '2', value: partial }]);
        const seen = await orders.transaction((tx) => {
          void tx.put('3', partial);
          void tx.put('gone', partial);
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
