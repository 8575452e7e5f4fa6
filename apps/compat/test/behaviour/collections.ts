/** Probes of collections on a member: their arguments, the bounds of queries, and transactions. */
import { collection, type MemberHandle, openCollections } from '@ds/cluster';
import { PATIENT, type Probes } from './observe.ts';

const positive = {
  '~standard': {
    version: 1 as const,
    vendor: 'probes',
    validate: (value: unknown) =>
      Number(value) > 0 ? { value } : { issues: [{ message: 'not positive' }] },
  },
};
const DEFINITIONS = {
  orders: collection()
    .index('byTotal', 'total')
    .index('byUser', ['user', 'total'], { unique: true }),
  notes: collection(),
  counts: collection({ schema: positive }),
};

/** An instance of a class with these fields. */
function instanceWith(fields: object): never {
  return Object.assign(new (class Given {})(), fields) as never;
}

const QUERIES: Readonly<Record<string, readonly [index: string, query: object]>> = {
  'a range': ['byTotal', { gte: 10, lt: 30 }],
  'a range whose end has a further part': ['byTotal', { gte: [10], lte: [30, '\uffff'] }],
  'a range whose start has a further part': ['byTotal', { gt: [10, '\uffff'] }],
  'a range of leading parts': ['byUser', { gte: ['ada'], lte: ['ada'] }],
  'an empty bound': ['byTotal', { gte: [] }],
  'a bound of another type': ['byTotal', { lt: 'text' }],
  'a prefix': ['byUser', { prefix: ['ada'] }],
  'a prefix with a further part': ['byTotal', { prefix: [10, 1] }],
  'an eq that lacks a part': ['byUser', { eq: 'ada' }],
  'an instance of a class': ['byTotal', instanceWith({ gte: 30 })],
};

export async function probeCollections(probes: Probes, member: MemberHandle): Promise<void> {
  const shop = await openCollections(member, 'collections', DEFINITIONS);
  type Shop = Pick<typeof shop, keyof typeof DEFINITIONS>;
  type Body = (within: Shop) => unknown;
  for (const total of [0, 10, 20, 30, 40])
    await shop.orders.put(`${total}`, { user: 'ada', total });

  const writable = {
    collection: async (body: Body) => body(shop),
    'tx.collection': (body: Body) => shop.transaction(body, PATIENT),
  };
  const inSnapshot = async (body: Body): Promise<unknown> => {
    const snapshot = await shop.snapshot();
    return Promise.resolve(body(snapshot as never)).finally(() => snapshot.close());
  };
  for (const [name, within] of Object.entries({ ...writable, 'snapshot.collection': inSnapshot })) {
    for (const [what, [index, query]] of Object.entries(QUERIES)) {
      const given = [index, query] as [never, never];
      await probes.result(`${name}.query with ${what}`, () =>
        within(async ({ orders }) => (await orders.query(...given)).records.map(({ id }) => id)),
      );
      await probes.result(`${name}.count with ${what}`, () =>
        within(({ orders }) => orders.count(...given)),
      );
    }
    await probes.options(`${name}.list`, ['prefix', 'limit', 'reverse', 'cursor'], (given) =>
      within(({ orders }) => orders.list(given)),
    );
    await probes.result(`${name}.find`, () =>
      within((db) => db.orders.find('byUser', ['ada', 10])),
    );
    await probes.call(`${name}.get with the context of a request`, () =>
      within(({ orders }) => Reflect.apply(orders.get, orders, ['10', { traceId: 'a1' }])),
    );
    await probes.result(`${name}.get as the callback of map`, () =>
      within(({ orders }) => Promise.all(['0', 'none'].map(orders.get, orders))),
    );
  }
  for (const [name, within] of Object.entries(writable)) {
    const put = (given: never) => within(({ notes }) => notes.put('note', 1, given));
    await probes.options(`${name}.put`, ['ttlMs'], put);
    await probes.call(`${name}.put with a TTL in an instance`, () =>
      put(instanceWith({ ttlMs: 9e6 })),
    );
    await probes.call(`${name}.put that a schema rejects`, () =>
      within((db) => db.counts.put('a', 0)),
    );
  }

  const failures: Record<string, (tx: Shop) => Promise<unknown>> = {
    'a put with an invalid id': (tx) => tx.notes.put('', 1),
    'a put with an invalid TTL': (tx) => tx.notes.put('note', 1, { ttlMs: -1 }),
    'a put that a schema rejects': (tx) => tx.counts.put('a', 0),
    'a delete with an invalid id': (tx) => tx.notes.delete(''),
    'a get with an invalid id': (tx) => tx.notes.get(''),
    'a query of an unknown index': (tx) => tx.orders.query('byCity' as never),
  };
  for (const [what, fail] of Object.entries(failures)) {
    await probes.result(`a transaction that catches ${what}`, async () => {
      await shop.transaction(async (tx) => {
        await Promise.allSettled([fail(tx)]);
        await tx.notes.put(what, 'committed');
      }, PATIENT);
      return shop.notes.get(what);
    });
  }
}
