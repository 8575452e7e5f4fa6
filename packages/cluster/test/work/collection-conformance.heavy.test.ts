/** One set of rules for a collection on the store, in a transaction and in a snapshot. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  type Collections,
  collection,
  openCollections,
  type StoreHandle,
} from '../../src/index.ts';
import { pagedSource } from '../../src/stores/collections/sources.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

type Counted = { n: number };
type Result = { value: Counted } | { issues: { message: string }[] };
const schemaOf = (validate: (value: unknown) => Result | Promise<Result>) => ({
  '~standard': { version: 1 as const, vendor: 'test', validate },
});
const positive = (value: unknown): Result =>
  (value as Counted).n > 0
    ? { value: value as Counted }
    : { issues: [{ message: 'not positive' }] };
const DEFINITIONS = {
  notes: collection()
    .index('byUser', ['user', 'at'])
    .index('byTag', 'tags')
    .index('byAt', 'at', { unique: true }),
  plain: collection({ ttlMs: 60_000 }),
  checked: collection({ schema: schemaOf(positive) }),
  awaited: collection({ schema: schemaOf((value) => Promise.resolve(value).then(positive)) }),
};
const IDS = Array.from({ length: 25 }, (_, i) => String(100 + i));

let cluster: SimulatedCluster;
let db: Collections<typeof DEFINITIONS>;
beforeAll(async () => {
  cluster = new SimulatedCluster({ members: ['a'] });
  db = await cluster.run(
    openCollections(await cluster.member('a'), 'app', DEFINITIONS, { shards: 2 }),
  );
  const put = (tx: Db) =>
    IDS.map((id, at) => tx.notes.put(id, { user: 'ada', at, tags: ['x', 'y'] }));
  await cluster.run(db.transaction((tx) => Promise.all(put(tx))));
});
afterAll(() => cluster[Symbol.asyncDispose]());

type Db = Pick<typeof db, keyof typeof DEFINITIONS>;
type Within = <T>(body: (each: Db) => Promise<T>) => Promise<T>;
const NAMES = ['plain', 'checked', 'awaited'] as const;

const WRITABLE: Record<string, Within> = {
  'on the store': (body) => cluster.run(body(db)),
  'in a transaction': (body) => cluster.run(db.transaction(body)),
};
const READABLE: Record<string, Within> = {
  ...WRITABLE,
  'in a snapshot': (body) =>
    cluster.run(
      db.snapshot().then((snapshot) => body(snapshot as never).finally(() => snapshot.close())),
    ),
};

async function idsOf(records: AsyncIterable<{ id: string }> | { id: string }[]): Promise<string[]> {
  const ids = [];
  for await (const { id } of records) ids.push(id);
  return ids;
}

describe.each(Object.entries(READABLE))('a collection %s', (_, within) => {
  it.each([
    ['byUser', { prefix: ['ada'] }],
    ['byAt', {}],
  ] as const)('pages through %s with cursors that the store shares', async (index, bounds) => {
    for (const reverse of [false, true]) {
      const ids = await within(async ({ notes }) => {
        const first = await db.notes.query(index, { ...bounds, reverse, limit: 7 });
        const second = await notes.query(index, {
          ...bounds,
          reverse,
          limit: 7,
          cursor: first.cursor,
        });
        const third = await db.notes.query(index, {
          ...bounds,
          reverse,
          limit: 6,
          cursor: second.cursor,
        });
        const last = await notes.query(index, {
          ...bounds,
          reverse,
          limit: 5,
          cursor: third.cursor,
        });
        expect(last.cursor).toBe(undefined);
        return [first, second, third, last].flatMap(({ records }) => records.map(({ id }) => id));
      });
      expect(ids).toEqual(reverse ? IDS.toReversed() : IDS);
    }
  });

  it.each([
    [{ gt: '122', gte: '122' }, ['123', '124']],
    [{ gt: '110', gte: '123' }, ['123', '124']],
    [{ lt: '102', lte: '102' }, ['100', '101']],
    [{ lt: '110', lte: '101' }, ['100', '101']],
  ])('lists within the tighter of the bounds %j', (bounds, ids) =>
    within(async ({ notes }) => {
      expect(await idsOf((await notes.list(bounds as never)).records)).toEqual(ids);
    }),
  );

  it.each([0, 10_000, 20_000])('answers a query with the limit %i', (limit) =>
    within(async ({ notes }) => {
      const { records, cursor } = await notes.query('byAt', { limit });
      expect([await idsOf(records), cursor]).toEqual([IDS.slice(0, limit), undefined]);
    }),
  );

  it.each([-1, 1.5, Number.NaN])('rejects a query with the limit %d', (limit) =>
    expect(within(({ notes }) => notes.query('byAt', { limit }))).rejects.toThrow(/limit must/),
  );

  it('iterates, counts and lists within bounds', () =>
    within(async ({ notes }) => {
      expect(await idsOf(notes.scan())).toEqual(IDS);
      expect(await idsOf(notes.scan({ gt: '120', lte: '123', reverse: true }))).toEqual([
        '123',
        '122',
        '121',
      ]);
      expect(await idsOf(notes.scan('byAt', { gte: 22 }))).toEqual(IDS.slice(22));
      expect(await notes.count('byTag', { gte: 'x' })).toBe(IDS.length);
      const first = await notes.list({ gte: '110', lt: '114', limit: 3 });
      expect(
        await idsOf((await notes.list({ gte: '110', lt: '114', cursor: first.cursor })).records),
      ).toEqual(['113']);
    }));

  it.each([{ eq: 'ada' }, { eq: ['ada', 1, 2] }, { prefix: ['ada', 1, 2] }])(
    'rejects the query %j, which has the wrong number of fields',
    (query) =>
      expect(within(({ notes }) => notes.query('byUser', query as never))).rejects.toThrow(
        /has the fields user, at/,
      ),
  );

  it('sorts the end of a range that has further parts after the keys that it starts with', () =>
    within(async ({ notes }) => {
      const found = async (query: object) => idsOf((await notes.query('byAt', query)).records);
      expect(await found({ gte: [1], lte: [3, '\uffff'] })).toEqual(IDS.slice(1, 4));
      expect(await found({ gt: [1, '\uffff'], lt: [3, null] })).toEqual(IDS.slice(2, 4));
    }));

  it('counts by a query that is an instance of a class', () =>
    within(async ({ notes }) => {
      const query = new (class {
        gte = 22;
      })();
      expect(await notes.count('byAt', query)).toBe(3);
    }));

  it('takes the context of a request as the options of a read', () =>
    within(async ({ notes }) => {
      const context = { requestId: 7, signal: new AbortController().signal };
      expect(await notes.get('100', context)).toEqual(await notes.get('100'));
      expect((await notes.list({ limit: 1 }, context)).records).toHaveLength(1);
      expect((await notes.query('byAt', { limit: 1 }, context)).records).toHaveLength(1);
    }));

  it('honours a signal, and ignores the position that map passes', async () => {
    const signal = AbortSignal.abort(new Error('stop'));
    await expect(within(({ notes }) => notes.get('100', { signal }))).rejects.toThrow('stop');
    expect(
      await within(({ notes }) => Promise.all(['100', '101'].map(notes.get, notes))),
    ).toHaveLength(2);
  });
});

describe.each(Object.entries(WRITABLE))('a collection %s', (form, within) => {
  const stored = (name: (typeof NAMES)[number], id: string) => cluster.run(db[name].get(form + id));

  it.each(NAMES)('writes %s records only if their condition holds', async (name) => {
    const put = (n: number, condition: 'absent' | 'exists') =>
      within((each) => each[name].put(`${form}if`, { n }, { if: condition }));
    await expect(put(1, 'exists')).rejects.toMatchObject({ code: 'KV_CONFLICT' });
    await put(2, 'absent');
    await expect(put(3, 'absent')).rejects.toMatchObject({ code: 'KV_CONFLICT' });
    expect(await stored(name, 'if')).toEqual({ n: 2 });
    const remove = () => within((each) => each[name].delete(`${form}if`, { if: 'exists' }));
    await remove();
    await expect(remove()).rejects.toMatchObject({ code: 'KV_CONFLICT' });
  });

  it.each(NAMES)('stores the value that a %s record had at its put', async (name) => {
    await within((each) => {
      const value = { n: 0 };
      return Promise.all(
        [1, 2, 3].map((n) => each[name].put(form + n, Object.assign(value, { n }))),
      );
    });
    for (const n of [1, 2, 3]) expect(await stored(name, String(n))).toEqual({ n });
  });

  it('takes an instance of a class as the options of a put', async () => {
    const options = new (class {
      ttlMs = null;
    })();
    await within(({ plain }) => plain.put(`${form}class`, 1, options));
    const entry = await cluster.run(db.store.get(`plain/${form}class`));
    expect([entry?.value, entry?.expiresAtMs]).toEqual([1, undefined]);
  });

  it.each(NAMES)('goes on after an invalid call on %s records has been caught', async (name) => {
    const refused = await within(async (each) => {
      const errors = [await each[name].put('', { n: 1 }).catch((error) => error)];
      try {
        await each[name].put('a', { n: 1 }, { ttlMs: -1 });
      } catch (error) {
        errors.push(error);
      }
      const [deleted] = await Promise.allSettled([each[name].delete('')]);
      await each[name].put(`${form}valid`, { n: 2 });
      return [...errors.map((error) => error instanceof Error), deleted.status];
    });
    expect(refused).toEqual([true, true, 'rejected']);
    expect(await stored(name, 'valid')).toEqual({ n: 2 });
  });

  it('keeps a TTL, and otherwise applies the default one', async () => {
    const expiry = async () => (await cluster.run(db.store.get(`plain/${form}ttl`)))?.expiresAtMs;
    await within(({ plain }) => plain.put(`${form}ttl`, 1, { keepTtl: true }));
    const first = await expiry();
    expect(first).toBeGreaterThan(0);
    await cluster.world.runFor(1_000);
    await within(({ plain }) => plain.put(`${form}ttl`, 2, { keepTtl: true }));
    expect(await expiry()).toBe(first);
    await within(({ plain }) => plain.put(`${form}ttl`, 3, { ttlMs: null }));
    expect(await expiry()).toBe(undefined);
  });
});

it('the calls of a transaction keep their order, and page through its own writes', async () => {
  const body = async (tx: Db) => {
    void tx.awaited.put('order', { n: 1 }, { if: 'absent' });
    void tx.notes.put('own', { user: 'ada', at: 0.5 });
    expect(await tx.awaited.get('order')).toEqual({ n: 1 });
    const first = await tx.notes.query('byAt', { limit: 2 });
    const second = await tx.notes.query('byAt', { limit: 1, cursor: first.cursor });
    throw await idsOf([...first.records, ...second.records]);
  };
  await expect(cluster.run(db.transaction(body))).rejects.toEqual(['100', 'own', '101']);
});

it.each([
  ['an invalid id', (tx: Db) => tx.plain.put('', 1)],
  ['an invalid value', (tx: Db) => tx.awaited.put('a', { n: 0 })],
  ['a failed condition', (tx: Db) => tx.notes.put('100', {}, { if: 'absent' })],
])('%s aborts a transaction that does not await the call', async (_, call) => {
  const body = (tx: Db): void => void [tx.plain.put('aborted', 1), call(tx)];
  await expect(cluster.run(db.transaction(body))).rejects.toThrow();
  expect(await cluster.run(db.plain.get('aborted'))).toBe(undefined);
});

it('overlapping snapshots on several members do not starve a writer', async () => {
  await using three = new SimulatedCluster();
  const stores: StoreHandle<number>[] = [];
  for (const id of 'abc') {
    const member = await three.member(id);
    stores.push(
      await three.run(
        member.store<number>('s', { topology: 'raft', shards: 3 }, { encoding: 'json' }),
      ),
    );
  }
  let [taken, worst, isWriting] = [0, 0, true];
  const read = async (_: unknown, reader: number) => {
    await new Promise<void>((resolve) => three.world.after(3 * reader, resolve));
    for (; isWriting && taken < 400; taken += 1)
      await (await stores[reader % 3]!.snapshot()).close();
  };
  const write = async () => {
    for (let i = 0; i < 8; i += 1) {
      const before = taken;
      await stores[0]!.transaction(async (tx) => {
        for (const key of 'xyzw') await tx.put(key, ((await tx.get(key)) ?? 0) + 1);
      });
      await stores[1]!.put('plain', i);
      worst = Math.max(worst, taken - before);
    }
    isWriting = false;
  };
  await three.run(Promise.all([...Array.from({ length: 6 }, read), write()]));
  expect(taken).toBeGreaterThan(5);
  expect(worst).toBeLessThan(25);
});

it('a limit beyond one page of the store is filled from several, and has a cursor', async () => {
  const query = async (_: string, { limit = 0, cursor = '0' }) => {
    expect(limit).toBeLessThanOrEqual(10_000);
    const entries = Array.from({ length: limit }, (_, at) => ({ key: `${Number(cursor) + at}` }));
    return { entries, cursor: `${Number(cursor) + limit}` };
  };
  const source = pagedSource({ query } as never);
  const { entries, cursor } = await source.query('any', { limit: 10_005, cursor: '7' }, undefined);
  expect([entries.length, entries.at(-1)!.key, cursor]).toEqual([10_005, '10011', '10012']);
});
