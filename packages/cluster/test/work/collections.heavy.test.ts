import { expect, expectTypeOf, it } from 'vitest';
import { z } from 'zod';
import { collection, openCollections } from '../../src/index.ts';
import { openQueue } from '../../src/services.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

const User = z.object({ email: z.string(), address: z.object({ city: z.string() }).optional() });
interface Order {
  user: string;
  placedAt: number;
  tags?: string[];
}
const users = collection({ schema: User }).index('byEmail', 'email', { unique: true });
const orders = collection<Order>({ prefix: 'order/' })
  .index('byUser', ['user', 'placedAt'])
  .index('byTag', 'tags');
const sessions = collection<string>({ ttlMs: 1_000 });

it('one transaction changes several collections and adds a job, or does nothing', async () => {
  await using cluster = new SimulatedCluster();
  const client = await cluster.connect('x');
  const shop = await cluster.run(
    openCollections(client, 'shop', { users, orders, sessions }, { shards: 2 }),
  );
  const mails = await cluster.run(openQueue(client, 'mails'));
  const signUp = (id: string, email: unknown) =>
    shop.transaction(async (tx) => {
      await tx.orders.put(`${id}-1`, { user: id, placedAt: 1, tags: ['a', 'b'] });
      await mails.add(id, { transaction: tx });
      await tx.users.put(id, { email: email as string });
      return tx.orders.count('byUser', { prefix: [id] });
    });
  expect(await cluster.run(signUp('ada', 'ada@example.com'))).toBe(1);
  await expect(cluster.run(signUp('eve', 'ada@example.com'))).rejects.toMatchObject({
    code: 'TXN_DUPLICATE',
  });
  await expect(cluster.run(signUp('bob', 7))).rejects.toMatchObject({ code: 'TXN_INVALID_VALUE' });
  await cluster.world.runFor(500);

  await cluster.run(
    (async () => {
      expect((await mails.list({ state: 'waiting' })).jobs.map(({ data }) => data)).toEqual([
        'ada',
      ]);
      const found = await shop.users.find('byEmail', 'ada@example.com');
      expect(found).toEqual({ id: 'ada', value: { email: 'ada@example.com' } });
      expect((await shop.store.range()).entries.map(({ key }) => key)).toEqual([
        'order/ada-1',
        'users/ada',
      ]);
      expect(await shop.orders.count('byTag')).toBe(1);

      await using before = await shop.snapshot();
      for (const id of ['b', 'c', 'd']) await shop.orders.put(id, { user: 'ada', placedAt: 2 });
      expect([await before.orders.count(), await shop.orders.count()]).toEqual([1, 4]);
      expect((await before.orders.query('byUser', { prefix: ['ada'] })).records).toHaveLength(1);
      const first = await shop.orders.list({ limit: 3, reverse: true });
      const second = await shop.orders.list({ limit: 3, reverse: true, cursor: first.cursor });
      expect([...first.records, ...second.records].map(({ id }) => id)).toEqual([
        'd',
        'c',
        'b',
        'ada-1',
      ]);
      expect(second.cursor).toBeUndefined();

      await shop.sessions.put('short', 'ada');
      await shop.sessions.put('kept', 'ada', { ttlMs: null });
    })(),
  );
  await cluster.world.runFor(1_500);
  expect((await cluster.run(shop.sessions.list())).records).toEqual([{ id: 'kept', value: 'ada' }]);

  expectTypeOf(shop.orders.get).returns.resolves.toEqualTypeOf<Order | undefined>();
  // @ts-expect-error there is no such index
  await expect(shop.orders.query('byEmail')).rejects.toThrow('it has byUser, byTag');
  // @ts-expect-error it is not unique
  await expect(shop.orders.find('byTag', 'a')).rejects.toThrow('not unique');
  // @ts-expect-error a missing value must not match every record
  await expect(shop.users.find('byEmail', undefined)).rejects.toThrow(TypeError);
  // @ts-expect-error nor name the record 'undefined'
  await expect(shop.users.get(undefined)).rejects.toThrow(TypeError);
  // @ts-expect-error the second field is a number
  expect((await cluster.run(shop.orders.query('byUser', { eq: ['ada', '1'] }))).records).toEqual(
    [],
  );
  // @ts-expect-error there is no such field
  users.index('byCity', 'address.town');
});

it('collections whose keys or names would collide are rejected', async () => {
  await using cluster = new SimulatedCluster({ members: ['a'] });
  const member = await cluster.member('a');
  const nested = { a: collection({ prefix: 'x' }), b: collection({ prefix: 'x/y' }) };
  await expect(openCollections(member, 's', nested)).rejects.toThrow('includes the keys');
  await expect(openCollections(member, 's', { store: collection() })).rejects.toThrow(
    'cannot be named',
  );
  await expect(openCollections(member, 's', { a: {} } as never)).rejects.toThrow(TypeError);
  await expect(openCollections(member, 's', {}, { shard: 2 } as never)).rejects.toThrow(TypeError);
});

it('a new version builds its indexes on request, and an old one learns of a dropped unique index', async () => {
  await using cluster = new SimulatedCluster();
  const [a, b, client] = [
    await cluster.member('a'),
    await cluster.member('b'),
    await cluster.connect('x'),
  ];
  const old = await cluster.run(openCollections(a, 'shop', { users }));
  for (const id of ['ada', 'bob'])
    await cluster.run(old.users.put(id, { email: id, address: { city: 'Oslo' } }));
  const next = { users: users.index('byCity', 'address.city') };
  await expect(cluster.run(openCollections(client, 'shop', next))).rejects.toThrow('buildIndexes');
  const building = [client, b].map((via) =>
    openCollections(via, 'shop', next, { buildIndexes: true }),
  );
  for (const shop of await cluster.run(Promise.all(building))) {
    expect(await cluster.run(shop.users.count('byCity', { eq: 'Oslo' }))).toBe(2);
  }
  await cluster.run(openCollections(a, 'shop', { users }, { buildIndexes: true }));
  const violated = { users: users.index('onePerCity', 'address.city', { unique: true }) };
  await expect(
    cluster.run(openCollections(client, 'shop', violated, { buildIndexes: true })),
  ).rejects.toThrow('both have');

  expect(cluster.alerts).toEqual([]);
  await cluster.run(b.stores.alter('shop', { indexes: { 'users.byEmail': null } }));
  await cluster.world.runFor(500);
  const told = cluster.alerts.filter((alert) =>
    alert.includes("no longer has the unique index 'users.byEmail'"),
  );
  expect(told.map((alert) => alert[0]).sort()).toEqual(['a', 'b']);
});

it('concurrent callers each build their own indexes, unless they define one differently', async () => {
  await using cluster = new SimulatedCluster();
  const [a, b] = [await cluster.member('a'), await cluster.member('b')];
  const client = await cluster.connect('x');
  await cluster.run(openCollections(a, 'app', { users: collection() }));
  const open = (via: Parameters<typeof openCollections>[0], name: string, field = 'name') =>
    openCollections(
      via,
      'app',
      { [name]: collection().index('by', field) },
      { buildIndexes: true },
    );
  const opening = [a, a, b, b, client].map(async (via, at) => {
    const opened = await open(via, `c${at}`);
    return opened[`c${at}`]!.count('by');
  });
  expect(await cluster.run(Promise.all(opening))).toEqual([0, 0, 0, 0, 0]);

  const rivals = [open(a, 'teams', 'name'), open(b, 'teams', 'city')];
  const outcomes = await cluster.run(Promise.allSettled(rivals));
  const codes = outcomes.map((outcome) => Object(outcome).reason?.code ?? 'opened');
  expect(codes.sort()).toEqual(['CLUSTER_STORE_CONFLICT', 'opened']);
});
