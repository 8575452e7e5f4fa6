/** The rules of tables that generated histories do not reach. */
import { systemClock } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { sweepValidation } from '@ds/internal/sweep';
import { SimDisk, seededRandom } from '@ds/sim';
import {
  type FileSystem,
  type OpenTablesOptions,
  openTables,
  type Tables,
  table,
  typedStore,
} from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { describe, expect, expectTypeOf, it } from 'vitest';
// @boundaries-ignore tables have one implementation for both engines
import { openLsm } from '../../../storage-lsm/src/index.ts';
import { openBtree, type TypedBtree } from '../../src/index.ts';

type User = { id: number; email?: string; team?: string; until?: number | null };

const plain = table<User>({ key: 'id' });
const users = table<User>({
  key: 'id',
  unique: ['email'],
  indexes: [['team', 'until']],
  expires: 'until',
});
const idsOf = (found: readonly User[]): number[] => found.map(({ id }) => id);

function place(fileSystem: FileSystem = new MemoryFileSystem()) {
  const clock = new ManualClock();
  const problems: string[] = [];
  const engine = () => openBtree('d', { fileSystem });
  const open = async <T extends Tables>(options: OpenTablesOptions<T>) =>
    openTables(await engine(), { clock, onProblem: (text) => problems.push(text), ...options });
  /** Stores records before the table has any index. */
  const fill = async (count: number, fields: (id: number) => object): Promise<void> => {
    await using db = await open({ tables: { users: plain } });
    await db.transact((tx) => {
      for (let id = 0; id < count; id += 1) tx.users.put({ id, ...fields(id) });
    });
  };
  return { clock, problems, engine, open, fill };
}

/** Calls `listener` as soon as a transaction's writes are visible. */
function onEachStep(store: TypedBtree, listener: () => unknown): void {
  const { transact } = store;
  store.transact = ((...given: Parameters<typeof transact>) => {
    const committed = transact.apply(store, given);
    listener();
    return committed;
  }) as typeof transact;
}

const newTables = () => place().open({ tables: { users } });
const close = (db: { close(): Promise<void> }) => db.close();
let swept: Awaited<ReturnType<typeof newTables>>;
sweepValidation(
  { openTables, users: async () => (swept = await newTables()).users },
  {
    openTables: {
      args: () => [
        {
          tables: { users: Object.create(users) },
          onExpire: { users() {} },
          clock: new ManualClock(),
        },
      ],
      call: async (options: never) => openTables(await place().engine(), options),
      close,
    },
    users: {
      args: () => [],
      close: () => close(swept),
      methods: {
        put: { args: () => [{ id: 1, email: 'a', until: 5 }, { durable: false }], anyKey: ['0'] },
        get: { args: () => [{ email: 'a' }] },
        delete: { args: () => [{ id: 2 }] },
        find: {
          args: () => [
            { team: 'x', until: { gt: 1 } },
            { orderBy: 'until', limit: 2, reverse: true, after: { id: 1 } },
          ],
          anyKey: ['1.after'],
        },
      },
    },
  },
);

describe('a mistake is refused with its remedy', () => {
  it('in a call', async () => {
    await using db = await newTables();
    const { get, find, put } = db.users;
    expect(() => get({ team: 'x' })).toThrow('identified by { id } or { email }, got { team }');
    expect(() => get({ email: undefined as never })).toThrow('got { email: undefined }');
    expect(() => get({ email: { gt: '' } as never })).toThrow(/must be a string/);
    expect(() => find({ team: undefined as never })).toThrow('users.team is undefined');
    const noBound = { until: { gt: undefined as never } };
    expect(() => find(noBound, { orderBy: 'until' })).toThrow(/must not be empty/);
    expect(() => find({ email: { gte: '' } })).toThrow('for bounds, name the field in orderBy');
    expect(() => find(undefined)).toThrow('the condition must be an object');
    expect(() => find({ team: 'x' })).toThrow('needs the index [team]; to use [team, until], name');
    await expect(put({ email: 'a' } as User)).rejects.toThrow('users.id is in the key');
    await expect(put({ id: 1, until: '2030-01-01' as never })).rejects.toThrow(/milliseconds/);
    await expect(db.transact(async () => {})).rejects.toThrow(/synchronous/);
    await expect(db.transact(() => db.users.get({ id: 1 }))).rejects.toThrow(/through the store/);
  });

  it('at the open, which then closes the store', async () => {
    const { open, fill } = place();
    await fill(1, () => ({}));
    const byEmail = table<User>({ key: 'email' });
    await expect(open({ tables: { users: byEmail } })).rejects.toThrow(/a key cannot change/);
    await expect(open({ tables: { close: plain } })).rejects.toThrow("cannot be named 'close'");
    await expect(open({ tables: {} })).rejects.toThrow(/at least one table/);
    await expect(open({ tables: { plain }, onExpire: { plain() {} } })).rejects.toThrow(/expires/);
    const memory = typedStore(new MemoryStore());
    await expect(openTables(memory, { tables: { plain } })).rejects.toThrow(/no transactions/);
    const text = await openBtree('d', { fileSystem: new MemoryFileSystem(), encoding: 'text' });
    await expect(openTables(text, { tables: { plain } })).rejects.toThrow(/'json' or 'msgpack'/);
  });

  it('in a second open of one store, which leaves the first working', async () => {
    const store = await place().engine();
    await using db = await openTables(store, { tables: { plain } });
    await expect(openTables(store, { tables: { users } })).rejects.toThrow(/open tables already/);
    await db.plain.put({ id: 1 });
  });
});

it.each([false, true])('a cursor needs its key and the order (reverse: %s)', async (reverse) => {
  const posts = table<User>({ key: 'id', indexes: ['team', 'until', ['team', 'until']] });
  await using db = await place().open({ tables: { posts } });
  for (const id of [1, 2, 3]) await db.posts.put({ id, team: 'x', until: 10 * id });
  const next = reverse ? [1] : [3];
  const page = (where: Partial<User>, after: User, orderBy?: 'until') =>
    idsOf(db.posts.find(where, { orderBy, reverse, after }));
  expect(page({ team: 'x' }, { id: 2 })).toEqual(next);
  expect(page({ team: 'x' }, { id: 2, until: 20 }, 'until')).toEqual(next);
  // The caller has changed the record of the previous page.
  expect(page({ team: 'x' }, { id: 2, team: 'y', until: 20 }, 'until')).toEqual(next);
  expect(() => page({ team: 'x' }, { id: 2 }, 'until')).toThrow('after lacks until');
  expect(() => page({}, { id: 2 }, 'until')).toThrow('after lacks until');

  await db.posts.put({ id: 4 });
  const afterNull = reverse ? [] : [1, 2, 3];
  expect(page({}, { id: 4 }, 'until')).toEqual(afterNull);
  expect(page({}, { id: 5, email: 'deleted' }, 'until')).toEqual(reverse ? [4] : afterNull);
});

it('tables share a store with its other keys, whatever its types', async () => {
  const fileSystem = new MemoryFileSystem();
  const store = await openLsm<User, ['user', number]>('d', { fileSystem });
  await store.put(['user', 1], { id: 1 });
  await using db = await openTables(store, { tables: { plain } });
  await db.plain.put(store.get(['user', 1])!);
  expect([...store.keys({ prefix: ['user'] })]).toEqual([['user', 1]]);
  expectTypeOf(db.plain.find()).toEqualTypeOf<User[]>();
  // @ts-expect-error only the fields of a record can be indexed
  table<User>({ key: 'id', indexes: ['age'] });
  // @ts-expect-error a time is a number
  table<User>({ key: 'id', expires: 'email' });
});

describe.each(['json', 'msgpack'] as const)('a range of %s with an upper bound', (encoding) => {
  const refusal = { code: 'STORAGE_INVALID_RANGE', message: expect.stringContaining('gte: false') };

  it('must not span tables and other keys, in any view of the store', async () => {
    const options = { fileSystem: new MemoryFileSystem(), encoding };
    const check = async (store: TypedBtree): Promise<void> => {
      await store.put(100, 'old');
      using snapshot = store.snapshot();
      const spanning = [{ lt: 150 }, { lte: 100 }, { gte: [], lt: 150 }, { gt: null, lt: 150 }];
      for (const range of spanning) {
        for (const call of [
          () => store.deleteRange(range),
          () => store.write([{ type: 'deleteRange', ...range }]),
          () => store.transact((tx) => tx.deleteRange(range)),
          () => store.transact((tx) => tx.range(range)),
          () => store.keys({ ...range, prefix: [] }),
          () => store.countRange(range),
          () => snapshot.range(range),
        ]) {
          await expect(async () => call()).rejects.toMatchObject(refusal);
        }
      }
      const allowed = [{}, { gt: [null, ''] }, { prefix: [null], lt: 150 }, { lt: [null, 'z'] }];
      expect(allowed.map((range) => store.countRange(range))).toEqual([4, 3, 3, 3]);
      await store.deleteRange({ gte: false, lt: 150 });
      expect([store.has(100), store.countRange()]).toEqual([false, 3]);
    };

    const earlier = await openBtree('d', options);
    await earlier.put(100, 'old');
    await using reader = await openBtree('d', { ...options, readOnly: true });
    const db = await openTables(typedStore(earlier.store, { encoding }), { tables: { plain } });
    await db.plain.put({ id: 1 });
    await check(earlier);
    reader.refresh();
    expect(() => reader.keys({ lt: 150 })).toThrow('includes the tables');
    await db.close();
    await using withoutOpenTables = await openBtree('d', options);
    await check(withoutOpenTables);
  });

  it.each([null, 'own', { format: 1 }])('is free beside an own key of null: %o', async (value) => {
    await using first = await openBtree('d', { fileSystem: new MemoryFileSystem(), encoding });
    await first.put([null, ''], value);
    expect([...typedStore(first.store, { encoding }).keys({ lt: 150 })]).toEqual([[null, '']]);
  });
});

it.each(['json', 'msgpack'] as const)(
  'a write of %s that waits for a bulk load has the argument of its call',
  async (encoding) => {
    const store = await openBtree('d', { fileSystem: new MemoryFileSystem(), encoding });
    const posts = table<{ id: number; tags: unknown[] }>({ key: 'id' });
    await using db = await openTables(store, { tables: { posts } });
    const loaded = store.bulkLoad([{ key: 'own', value: 1 }]);
    const post = { id: 1, tags: ['a'] as unknown[] };
    const identity = { id: 2 };
    const writes = [
      db.posts.put(post),
      db.posts.put({ id: 2, tags: [] }),
      db.posts.delete(identity),
    ];
    post.tags[0] = Symbol();
    const invalid = db.posts.put(post);
    Object.assign(post, { id: 3, tags: [] });
    identity.id = 1;

    await expect(invalid).rejects.toMatchObject({ code: 'STORAGE_INVALID_VALUE' });
    await Promise.all([loaded, ...writes]);
    expect(db.posts.find()).toEqual([{ id: 1, tags: ['a'] }]);
  },
);

it('tables and fields may have the names of inherited properties', async () => {
  const odd = table<Record<string, string>>({ key: 'toString', indexes: ['constructor'] });
  await using db = await place().open({ tables: { constructor: odd } });
  await db.constructor.put({ toString: 'a' } as never);
  expect(db.constructor.find({ constructor: null } as never)).toEqual([{ toString: 'a' }]);
});

it('the tables are empty and usable after their store is cleared', async () => {
  const { engine, fill } = place();
  await fill(1, () => ({ email: 'a' }));
  const store = await engine();
  await (
    await openTables(store, { tables: { users: table<User>({ key: 'id', indexes: ['team'] }) } })
  ).close();
  const again = await engine();
  await using db = await openTables(again, { tables: { users }, clock: new ManualClock() });
  expect(db.users.get({ email: 'a' })?.id).toBe(0);
  await again.clear();
  await db.users.put({ id: 5, email: 'a' });
  expect(db.users.get({ email: 'a' })?.id).toBe(5);
});

it.each(['lost', 'replaced by an older one'])(
  'a table whose layout a salvage has %s keeps its records, and gets new indexes',
  async (fate) => {
    const fileSystem = new MemoryFileSystem();
    const { engine, open, fill, clock } = place(fileSystem);
    await fill(3, (id) => ({ email: `${id}` }));
    const store = await engine();
    const older = store.get([null, 'users']);
    const db = await openTables(store, { tables: { users }, clock });
    await (fate === 'lost' ? store.delete([null, 'users']) : store.put([null, 'users'], older));
    await store.delete([null, 'users', 0, 0]);
    await db.close();

    const reader = await openBtree('d', { fileSystem, readOnly: true });
    await expect(openTables(reader, { tables: { users } })).rejects.toThrow('has lost its layout');
    await using again = await open({ tables: { users } });
    expect(idsOf(again.users.find({}, { orderBy: 'email' }))).toEqual([1, 2]);
    await again.users.put({ id: 5, email: '0' });
    await expect(again.users.put({ id: 6, email: '1' })).rejects.toThrow(/another record/);
  },
);

it('a lost layout is not repaired with a key that only some records fit', async () => {
  const { engine, open, fill } = place();
  await fill(3, (id) => ({ until: Math.min(id, 1) }));
  const store = await engine();
  await store.delete([null, 'users']);
  const wrong = { users: table<User>({ key: 'until' }) };
  await expect(openTables(store, { tables: wrong })).rejects.toThrow('declared key [until]');
  await using db = await open({ tables: { users: plain } });
  expect(idsOf(db.users.find())).toEqual([0, 1, 2]);
});

describe('a build', () => {
  it('reports the keys of the first hundred duplicates, and counts the rest', async () => {
    const { open, fill, problems } = place();
    await fill(300, () => ({ email: 'secret' }));
    await using db = await open({ tables: { users } });
    expect(problems).toEqual([
      expect.stringMatching(/\[email\] .* \[0\] and \[1\]; .* \[0\] and \[100\]$/),
      expect.stringContaining('299 duplicates'),
    ]);
    expect(problems.join()).not.toContain('secret');
    expect(db.users.find({ email: 'secret' })).toHaveLength(300);
  });

  it('reports its progress every ten seconds, and then its end', async () => {
    const { engine, fill } = place();
    await fill(700, () => ({ team: 'x' }));
    const store = await engine();
    let records = 0;
    onEachStep(store, () => (records = store.countRange({ prefix: [null, 'users', 1] })));
    const problems: string[] = [];
    await using _ = await openTables(store, {
      tables: { users: table<User>({ key: 'id', indexes: ['team'] }) },
      clock: {
        now: () => 0,
        monotonic: () => 40 * records,
        setTimer: (delayMs, fire) => systemClock.setTimer(delayMs, fire),
      },
      onProblem: (text) => problems.push(text.replace(/.* is /, '')),
    });
    expect(problems).toEqual([
      'being built, and has 256 records',
      'being built, and has 512 records',
      'complete, and has 700 records',
    ]);
  });

  it('names the record that stops it, and holds up no other index', async () => {
    const { open, fill, problems, clock } = place();
    await fill(3, (id) => ({ email: id === 1 ? ['a'] : `${id}`, until: 9e9 }));
    await using db = await open({ tables: { users } });
    expect(problems).toEqual([expect.stringMatching(/at the record \[1\]: users.email/)]);
    expect(db.users.find({}, { orderBy: 'until' })).toHaveLength(3);
    await db.users.put({ id: 1 });
    await clock.run(500);
    expect(db.users.get({ email: '2' })?.id).toBe(2);
  });
});

it('a step of a build or of an expiry takes few records if each is slow to read', async () => {
  const { engine, fill } = place();
  await fill(50, () => ({ until: 0 }));
  const store = await engine();
  const sizes = [50];
  onEachStep(store, () => sizes.push(store.countRange({ gte: [null, 'users', 0] })));
  let nowMs = 0;
  const { setTimer } = systemClock;
  await using db = await openTables(store, {
    tables: { users: table<User>({ key: 'id', expires: 'until' }) },
    clock: { now: () => 0, monotonic: () => (nowMs += 1), setTimer },
  });
  const changes = sizes.slice(1).map((size, at) => size - sizes[at]!);
  expect([Math.max(...sizes), sizes.at(-1)]).toEqual([100, 0]);
  // An expiry deletes a record and its entry.
  expect([Math.max(...changes), Math.min(...changes)]).toEqual([5, -10]);
  expect(db.users.find()).toEqual([]);
});

describe('expiry', () => {
  it('backs off while a handler fails, reports that once, and holds up no other record', async () => {
    const { open, problems, clock } = place();
    const attemptsMs: number[] = [];
    let isBroken = true;
    const handler = (_: unknown, { id }: User): void => {
      if (id === 1 && attemptsMs.push(clock.now()) && isBroken) throw new Error('a bug');
    };
    await using db = await open({ tables: { users }, onExpire: { users: handler } });
    await db.users.put({ id: 1, until: 100 });
    await db.users.put({ id: 2, until: 70_100 });
    await clock.run(70_250);
    expect(idsOf(db.users.find())).toEqual([1]);
    const delaysMs = attemptsMs.slice(1).map((atMs, at) => atMs - attemptsMs[at]!);
    expect(delaysMs).toEqual([250, 250, 500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000]);
    expect(problems).toEqual([expect.stringMatching(/\[1\] of 'users' cannot expire: a bug$/)]);

    isBroken = false;
    await clock.run(30_000);
    expect(db.users.find()).toEqual([]);
  });

  it('lets a handler put the record back, but not so that it loops', async () => {
    const { open, problems, clock } = place();
    await using db = await open({
      tables: { users },
      onExpire: { users: (tx, user) => tx.users.put({ ...user, until: user.until! + user.id }) },
    });
    await db.users.put({ id: 0, until: 100 });
    await db.users.put({ id: 400, until: 100 });
    await clock.run(1_000);
    expect(db.users.find().map(({ until }) => until)).toEqual([100, 1_300]);
    expect(problems).toEqual([expect.stringContaining('with a later until')]);
  });

  it('never deletes a record without the handler that its table has had', async () => {
    const { open, clock } = place();
    const expired: number[] = [];
    const onExpire = { users: (_: unknown, { id }: User) => void expired.push(id) };
    const first = await open({ tables: { users }, onExpire });
    await first.users.put({ id: 1, until: 100 });
    await first.close();
    clock.advance(100);

    await expect(open({ tables: { users } })).rejects.toThrow('onExpire has none');
    await close(await open({ tables: { other: plain } }));
    await expect(open({ tables: { users } })).rejects.toThrow('onExpire has none');
    await close(await open({ tables: { users }, onExpire }));
    expect(expired).toEqual([1]);

    await close(await open({ tables: { users: plain } }));
    await close(await open({ tables: { users } }));
  });

  it('keeps its handler through the rebuild after a salvage, which finds a lost entry', async () => {
    const { engine, open, clock } = place();
    const expired: number[] = [];
    const onExpire = { users: (_: unknown, { id }: User) => void expired.push(id) };
    const store = await engine();
    const db = await openTables(store, { tables: { users }, onExpire, clock });
    for (const id of [1, 2]) await db.users.put({ id, email: `${id}`, until: 100 });
    await store.delete([null, 'users', 0, 1]);
    await store.deleteRange({ prefix: [null, 'users', 3] });
    expect(() => db.users.get({ email: '1' })).toThrow("delete the key [null, 'users']");
    await db.close();
    clock.advance(100);

    const salvaged = await engine();
    await salvaged.delete([null, 'users']);
    await expect(openTables(salvaged, { tables: { users } })).rejects.toThrow('onExpire has none');
    await using rebuilt = await open({ tables: { users }, onExpire });
    expect([expired, rebuilt.users.get({ email: '1' })]).toEqual([[2], undefined]);
  });

  it('reports older records whose time is text', async () => {
    const { open, fill, problems } = place();
    await fill(2, () => ({ until: '2020-01-01' }));
    await using _ = await open({ tables: { users } });
    expect(problems).toEqual([expect.stringContaining('will never expire')]);
  });

  it('leaves no timer once the tables or their store are closed, and sets none without expires', async () => {
    const { open, engine, clock, problems } = place();
    await (await open({ tables: { users } })).close();
    expect(clock.pendingTimers).toBe(0);
    const store = await engine();
    await openTables(store, { tables: { users }, clock, onProblem: (text) => problems.push(text) });
    await store.close();
    await clock.run(250);
    await using _ = await open({ tables: { plain } });
    expect([clock.pendingTimers, problems]).toEqual([0, []]);
  });

  it('frees a full disk, as deletions do', async () => {
    const disk = new SimDisk({ random: seededRandom(1) });
    const { open, clock, problems } = place(disk.fileSystem());
    await using db = await open({ tables: { users } });
    disk.configure({ capacityBytes: disk.status().bytes + 2 ** 20 });
    const put = (id: number) =>
      db.users.put({ id, email: `${id}`, until: 100, pad: 'x'.repeat(20_000) } as User);
    await expect(async () => {
      for (let id = 0; ; id += 1) await put(id);
    }).rejects.toMatchObject({ code: 'STORAGE_FULL' });
    expect(await db.users.delete({ email: '0' })).toBe(true);
    await clock.run(1_000);
    clock.setWall(0);
    expect([db.users.find(), problems]).toEqual([[], []]);
  });
});

describe.each([
  ['the B+tree', openBtree, 'backup'],
  ['the LSM tree', openLsm as unknown as typeof openBtree, 'checkpoint'],
])('in %s', (_, openEngine, backup) => {
  it("a read-only store follows its writer's indexes and handlers, by its own clock", async () => {
    const fileSystem = new MemoryFileSystem();
    const write = async (options: OpenTablesOptions<{ users: typeof users }>) => {
      await using db = await openTables(await openEngine('d', { fileSystem }), {
        ...options,
        clock: new ManualClock(),
      });
      await db.users.put({ id: 1, email: 'a', until: 100 });
    };
    await write({ tables: { users: plain } });
    const clock = new ManualClock();
    const store = await openEngine('d', { fileSystem, readOnly: true });
    await using db = await openTables(store, { tables: { users }, clock });
    expectTypeOf(db).not.toHaveProperty('transact');
    expect(Object.keys(db.users)).toEqual(['get', 'find']);
    const get = () => db.users.get({ email: 'a' })?.id;
    expect(get).toThrow(/has not been built/);

    await write({ tables: { users } });
    db.refresh();
    expect(get()).toBe(1);
    clock.advance(100);
    expect(get()).toBeUndefined();
    await write({ tables: { users }, onExpire: { users() {} } });
    db.refresh();
    expect(get()).toBe(1);
    await write({ tables: { users: plain } });
    store.refresh();
    expect(get).toThrow(/has not been built/);
  });

  it('a backup has the tables with their indexes', async () => {
    const fileSystem = new MemoryFileSystem();
    const options = { tables: { users }, clock: new ManualClock() };
    const store = await openEngine('d', { fileSystem });
    await using db = await openTables(store, options);
    await db.users.put({ id: 1, email: 'a' });
    await store.store[backup as 'backup']('copy');
    await using copy = await openTables(
      await openEngine('copy', { fileSystem, readOnly: true }),
      options,
    );
    expect(copy.users.get({ email: 'a' })?.id).toBe(1);
  });
});
