/** Each call that changes a value which it has read, under its name in the API reference. */
import { counter, Document } from '@ds/crdt/document';
import { Rooms } from '@ds/crdt/rooms';
import { aggregate, openEventStore, projection } from '@ds/eventstore';
import { jsonKv, openKv, update } from '@ds/kv';
import { openMemoryGroup } from '@ds/raft/memory';
import { ExpressStore } from '@ds/ratelimit/http';
import { NestThrottlerStorage } from '@ds/ratelimit/nestjs';
import { openMemorySagas, saga } from '@ds/saga';
import { SpreadCounter } from '@ds/shard';
import { openTables, type Transaction, table } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openBtreeStore } from '@ds/storage-btree';
import { openHashStore } from '@ds/storage-hash';
import { openLsm, openLsmStore } from '@ds/storage-lsm';
import { MemoryNetwork } from '@ds/transport/memory';
import { type Isolation, openTransactions } from '@ds/txn';
import { closedLater } from '../names/entrances.ts';
import type { Counter, Rows } from './row.ts';
import { shop } from './shop.ts';

const KEY = Uint8Array.of(1);
const SCHEMA = { count: counter() };
const disk = () => ({ fileSystem: new MemoryFileSystem(), directory: 'data' });
const newKv = async () => closedLater(await openKv({ store: new MemoryStore() }));

type Bytes = Pick<Transaction, 'get' | 'put'>;

function incrementByte(tx: Bytes): number {
  const count = (tx.get(KEY)?.[0] ?? 0) + 1;
  tx.put(KEY, Uint8Array.of(count));
  return count;
}

function engine(
  store: Pick<Bytes, 'get'> & { transact(work: (tx: Bytes) => number): unknown },
): Counter {
  closedLater(store);
  return { increment: () => store.transact(incrementByte), read: () => store.get(KEY)?.[0] };
}

async function isolated(isolation: Isolation): Promise<Counter> {
  const db = closedLater(
    await openTransactions({ store: new MemoryStore(), encoding: 'json', isolation }),
  );
  return {
    increment: () => db.run(async (tx) => tx.put('a', ((await tx.get('a')) ?? 0) + 1)),
    read: () => db.run((tx) => tx.get('a')),
  };
}

type Board = Document<typeof SCHEMA>;

/** Each increment is made on a replica that has seen none of the others. */
function replicated(change: (replica: Board) => Uint8Array): Counter {
  const merged = new Document({ schema: SCHEMA, replica: 'merged' });
  let replicas = 0;
  return {
    increment: () =>
      merged.apply(change(new Document({ schema: SCHEMA, replica: `r${(replicas += 1)}` }))),
    read: () => merged.value.count,
  };
}

function hosted(change: (rooms: Rooms) => Promise<unknown>): Counter {
  const transport = closedLater(new MemoryNetwork().join('server'));
  const rooms = closedLater(
    new Rooms({ transport, store: new MemoryStore(), access: () => 'write' }),
  );
  return {
    increment: () => change(rooms),
    read: () => rooms.value('a', SCHEMA).count,
  };
}

async function events() {
  const clicks = aggregate('clicks', {
    initialState: 0,
    decide: (_: null, count: number) => ({ type: 'clicked', count: count + 1 }),
    evolve: (_, { count }) => count,
  });
  const total = projection('total', {
    of: clicks,
    initialValue: 0,
    inline: true,
    project: (model) => model.update('all', (count) => count + 1),
  });
  const store = closedLater(
    await openEventStore({ store: new MemoryStore(), projections: [total] }),
  );
  return { store, clicks, total, increment: () => store.execute(clicks, 'a', null) };
}

/** Each saga resolves with the count that it has stored, so the greatest is the counter. */
async function inSagas(
  definition: Parameters<typeof openMemorySagas>[0]['sagas'][number],
  countOf: (result: unknown) => number,
): Promise<Counter> {
  const sagas = closedLater(await openMemorySagas({ sagas: [definition] }));
  const counts: number[] = [];
  let started = 0;
  return {
    async increment() {
      const run = await sagas.startByName(definition.name, `${(started += 1)}`);
      counts.push(countOf(await run.result()));
    },
    read: () => Math.max(...counts),
  };
}

const inTransaction = { run: ({ tx }: { tx: Transaction }) => incrementByte(tx) };
const resultOfStep = (results: unknown): number => Object(results).add;

export const COUNTERS: Rows<Counter> = {
  'LsmStore.transact': async () => engine(await openLsmStore(disk())),
  'BtreeStore.transact': async () => engine(await openBtreeStore(disk())),
  'HashStore.transact': async () => engine(await openHashStore(disk())),
  async 'TableStore.transact'() {
    const store = await openLsm('data', { fileSystem: new MemoryFileSystem() });
    const tables = { counts: table<{ id: 'a'; n: number }>({ key: 'id', unique: ['n'] }) };
    const db = closedLater(await openTables(store, { tables }));
    return {
      increment: () =>
        db.transact(({ counts }) =>
          counts.put({ id: 'a', n: (counts.get({ id: 'a' })?.n ?? 0) + 1 }),
        ),
      read: () => db.counts.find({}, { orderBy: 'n' })[0]?.n,
    };
  },
  async 'TypedStore.transact'() {
    const db = closedLater(await openLsm<number>('data', { fileSystem: new MemoryFileSystem() }));
    return {
      increment: () => db.transact((tx) => tx.put('a', (tx.get('a') ?? 0) + 1)),
      read: () => db.get('a'),
    };
  },

  async update() {
    const kv = jsonKv<number>(await newKv());
    return {
      increment: () => update(kv, 'a', (count = 0) => count + 1),
      read: async () => (await kv.get('a'))?.value,
    };
  },
  async 'SpreadCounter.add'() {
    const kv = await newKv();
    const open = () => new SpreadCounter(kv, 'likes', { parts: 1 });
    return { increment: () => open().add(), read: () => open().get() };
  },
  'Transactions.run, serializable': () => isolated('serializable'),
  'Transactions.run, on a snapshot': () => isolated('snapshot'),
  'Transactions.run, with locks': () => isolated('two-phase-locking'),
  async 'LocalTransactions.serial'() {
    const db = closedLater(await openTransactions({ store: new MemoryStore(), encoding: 'json' }));
    return {
      increment: () => db.serial((tx) => tx.put('a', (tx.get('a') ?? 0) + 1)),
      read: () => db.serial((tx) => tx.get('a')),
    };
  },
  async 'RaftStoreHandle.increment'() {
    const store = await shop();
    return {
      increment: () => store.increment('hits'),
      read: async () => (await store.get('hits'))?.value,
    };
  },
  async 'RaftStoreHandle.transaction'() {
    const store = await shop();
    return {
      increment: () =>
        store.transaction(async (tx) => tx.put('sold', ((await tx.get('sold')) ?? 0) + 1)),
      read: async () => (await store.get('sold'))?.value,
    };
  },
  async 'RaftMember.propose'() {
    const execute = (state: { count: number }) => (state.count += 1);
    const group = closedLater(
      await openMemoryGroup({ members: ['a'], initial: { count: 0 }, execute }),
    );
    const only = group.member('a');
    return {
      increment: () => only.propose(undefined),
      read: async () => (await only.query(undefined)).count,
    };
  },
  async 'a named command on tables'() {
    const group = await openMemoryGroup({
      members: ['a'],
      tables: { counts: table<{ id: string; n: number }>({ key: 'id', unique: ['n'] }) },
      commands: { add: ({ counts }) => counts.put({ id: 'a', n: (counts.find()[0]?.n ?? 0) + 1 }) },
      queries: { count: ({ counts }) => counts.get({ id: 'a' })?.n },
    });
    const { propose, query } = closedLater(group).member('a');
    return { increment: () => propose(['add']), read: () => query(['count']) };
  },

  async 'EventStore.execute'() {
    const { store, clicks, increment } = await events();
    return { increment, read: async () => (await store.load(clicks, 'a')).state };
  },
  async 'Model.update'() {
    const { store, total, increment } = await events();
    return { increment, read: async () => (await store.model(total)).get('all') };
  },
  'SagaContext.transaction': () =>
    inSagas(
      saga('count', (ctx) => ctx.transaction('add', inTransaction)),
      Number,
    ),
  'Saga.transaction': () =>
    inSagas(saga('count').transaction('add', { ...inTransaction, compensate: null }), resultOfStep),
  'DecidedSaga.transaction': () =>
    inSagas(
      saga('count')
        .pivot('begin', { run() {} })
        .transaction('add', inTransaction),
      resultOfStep,
    ),

  'Document.change': () => replicated((replica) => replica.change(({ count }) => count.add(1))),
  'Document.assign': () =>
    replicated((replica) => replica.assign(({ count }) => ({ count: count + 1 }))),
  'Rooms.change': () => hosted((rooms) => rooms.change('a', SCHEMA, ({ count }) => count.add(1))),
  'Rooms.assign': () =>
    hosted((rooms) => rooms.assign('a', SCHEMA, ({ count }) => ({ count: count + 1 }))),

  'ExpressStore.increment'() {
    const store = new ExpressStore();
    store.init({ windowMs: 86_400_000 });
    return { increment: () => store.increment('ada'), read: () => store.get('ada')?.totalHits };
  },
  'NestThrottlerStorage.increment'() {
    const storage = new NestThrottlerStorage();
    const increment = () => storage.increment('ada', 86_400_000, 100, 0, 'default');
    return { increment, read: async () => (await increment()).totalHits - 1 };
  },
};
