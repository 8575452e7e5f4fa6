/** Every call that returns the application's own data, as an object or as bytes. */
import { openBroker } from '@ds/broker';
import { Cache } from '@ds/cache';
import { ClusterCache } from '@ds/cache/cluster';
import { sleep } from '@ds/clock';
import { collection, openCollections } from '@ds/cluster';
import { openSimulatedMember } from '@ds/cluster/sim';
import { Text } from '@ds/crdt';
import { Document, text } from '@ds/crdt/document';
import { Rooms } from '@ds/crdt/rooms';
import { aggregate, openEventStore, projection } from '@ds/eventstore';
import { openGossip } from '@ds/gossip';
import { HashRing, preferenceList } from '@ds/hashring';
import { type Journal, openJournal } from '@ds/journal';
import { connectJournal, serveJournal } from '@ds/journal/remote';
import { type Kv, openKv } from '@ds/kv';
import { openDirectoryObjects } from '@ds/objects';
import { connectRaftGroup, openRaftMember } from '@ds/raft';
import { openChain, openLeaderless, openMultiLeader, openSingleLeader } from '@ds/replication';
import { IdempotentCalls } from '@ds/resilience/idempotency';
import { openSagas, saga } from '@ds/saga';
import { openSharded } from '@ds/shard';
import { type KeyValueStore, openTables, table, typedStore } from '@ds/storage';
import { openBtreeStore } from '@ds/storage-btree';
import { openHashStore } from '@ds/storage-hash';
import { openLsmStore } from '@ds/storage-lsm';
import { openJob, Pipeline } from '@ds/streams';
import { openTransactions, type Transactions } from '@ds/txn';
// @boundaries-ignore no other test of this app needs the package
import { openGraphIndex } from '../../../../../packages/index/src/graph/graph-index.ts';
// @boundaries-ignore no other test of this app needs the package
import { openPlaceIndex } from '../../../../../packages/index/src/places/place-index.ts';
// @boundaries-ignore no other test of this app needs the package
import { openPaxos, openPaxosKv } from '../../../../../packages/paxos/src/index.ts';
import type { Host } from '../../short-lives/lives.ts';

type Read = () => unknown;

interface Reader {
  /** The types of the API reference that declare the calls, each after its package. */
  readonly types: readonly string[];
  /** Stores data, and returns a function that reads it. */
  open(host: Host): Read | Promise<Read>;
  /** Set if the manual says that callers share one frozen value. */
  readonly isShared?: true;
}

const row = (types: string, open: Reader['open']): Reader => ({ types: types.split(', '), open });
const shared = (types: string, open: Reader['open']): Reader => ({
  ...row(types, open),
  isShared: true,
});

const order = () => ({ lines: [{ sku: 'b' }, { sku: 'a' }] });
type Order = ReturnType<typeof order>;
const KEY = Uint8Array.of(1);
const PAIR = ['a', 'b'];

/** Makes one item for each of the test's four reads. */
const times = <T>(make: () => T): T[] => Array.from({ length: 4 }, make);

async function first<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item;
  return undefined;
}

const journalOf = async ({ own, store, clock }: Host) =>
  own(await openJournal({ store: await store(), clock }));

const kvOf = async ({ own, store, clock, random }: Host, name?: string) =>
  own(await openKv({ store: await store(name), clock, random }));

async function brokerOf(host: Host) {
  const { own, clock, random } = host;
  const journal = await journalOf(host);
  return { journal, broker: own(await openBroker({ journal, clock, random })) };
}

async function memberOf({ own, join, disk: { fileSystem }, clock, random }: Host) {
  const node = { self: 'a', transport: join('a'), fileSystem, clock, random };
  return own(await openSimulatedMember(node, { members: ['a'], bootstrap: true }));
}

function engineRow(types: string, open: (host: Host) => Promise<KeyValueStore>): Reader {
  return row(types, async (host) => {
    const store = host.own(await open(host));
    await store.write([{ type: 'put', key: KEY, value: Uint8Array.of(7) }]);
    return () => [store.get(KEY), [...store.range()]];
  });
}

function kvRow(open: (host: Host) => Promise<Kv>): Reader {
  return row('kv Kv', async (host) => {
    const kv = await open(host);
    await kv.put('key', 'value');
    const watchers = kv.guarantees.watch ? times(() => kv.watch('')[Symbol.asyncIterator]()) : [];
    for (const watcher of watchers) {
      host.own({ close: () => watcher.return?.() });
      while ((await watcher.next()).value.type !== 'current');
    }

    // All watchers wait for the same change.
    const changes = watchers.map((watcher) => watcher.next());
    await kv.put('key', 'changed');
    return () => Promise.all([kv.get('key'), kv.range({}), changes.pop()]);
  });
}

function journalRow(open: (host: Host) => Promise<Journal>): Reader {
  return row('journal Journal', async (host) => {
    const journal = await open(host);
    // All followers wait for the same append.
    const followed = times(() => first(journal.read({ follow: true })));
    await sleep(host.clock, 20);
    await journal.append([{ stream: 'log', records: [{ type: 'placed', data: order() }] }]);
    return async () => {
      const pages = await Promise.all([followed.pop(), first(journal.read())]);
      return pages.map((page) => page![0]!.data);
    };
  });
}

/** Opens two replicas, and returns the first. */
async function pairOf<Replica extends { close(): unknown }>(
  { own, join, store, clock, random }: Host,
  open: (
    ports: Pick<Host, 'clock' | 'random'> & {
      transport: ReturnType<Host['join']>;
      store: KeyValueStore;
    },
  ) => Promise<Replica>,
): Promise<Replica> {
  const start = async (id: string) =>
    own(await open({ transport: join(id), store: await store(id), clock, random }));
  return (await Promise.all(PAIR.map(start)))[0]!;
}

function transactionRow(types: string, open: (host: Host) => Promise<Transactions<'json'>>) {
  return row(types, async (host) => {
    const db = host.own(await open(host));
    await db.run((tx) => tx.put('order', order()));
    return () => db.run(async (tx) => [await tx.get('order'), await tx.range({})]);
  });
}

const cart = aggregate('cart', {
  initialState: { lines: [] as Order['lines'] },
  decide: (placed: Order) => ({ type: 'placed' as const, ...placed }),
  evolve: (_, { lines }) => ({ lines }),
});
const carts = projection('carts', {
  of: cart,
  initialValue: order(),
  project: (model, { lines }, { id }) => model.put(id, { lines }),
});

const checkout = saga('checkout', async (context) => {
  context.progress(order());
  return await context.step('price', { run: order });
});
const built = saga('built').step('price', { run: order, compensate: null });

async function sagasOf({ own, store, clock, random }: Host) {
  return own(await openSagas({ store: await store(), sagas: [checkout, built], clock, random }));
}

const schema = { note: text() };

export const READERS: Readonly<Record<string, Reader>> = {
  'a memory store': engineRow('storage MemoryStore, storage Reader', ({ store }) => store()),
  'an LSM tree': engineRow('storage-lsm LsmStore', ({ disk }) => openLsmStore(disk)),
  'a B+tree': engineRow('storage-btree BtreeStore', ({ disk }) => openBtreeStore(disk)),
  'a hash store': engineRow('storage-hash HashStore', ({ disk }) => openHashStore(disk)),
  'a typed store': row('storage TypedReader', async ({ own, disk }) => {
    const db = typedStore(own(await openBtreeStore(disk)));
    // A store learns the shape of values that recur.
    await Promise.all(Array.from({ length: 40 }, (_, key) => db.put(key, order())));
    return () => [db.getMany([0, 39]), [...db.range()]];
  }),
  'a table': row('storage TableReader', async ({ own, disk, clock }) => {
    const orders = table<Order & { id: number }>({ key: 'id' });
    const store = typedStore(own(await openBtreeStore(disk)));
    const db = own(await openTables(store, { tables: { orders }, clock }));
    await db.transact(({ orders }) => orders.put({ id: 1, ...order() }));
    return () => [db.orders.get({ id: 1 }), db.orders.find()];
  }),
  'a transaction of an engine': row(
    'storage EngineTransaction, storage Transaction, storage WriteSet',
    async ({ own, disk }) => {
      const store = own(await openBtreeStore(disk));
      return () =>
        store.transact((tx) => {
          tx.put(KEY, Uint8Array.of(7));
          tx.get(KEY)!.fill(0);
          return tx.get(KEY)![0] === 7 ? [tx.get(KEY)] : undefined;
        });
    },
  ),

  'a single-node Kv': kvRow(kvOf),
  'a single leader': kvRow((host) =>
    pairOf(host, (ports) =>
      openSingleLeader({ ...ports, bootstrap: true, cluster: 'shop', replicas: PAIR, leader: 'a' }),
    ),
  ),
  'several leaders': kvRow((host) =>
    pairOf(host, (ports) => openMultiLeader({ ...ports, cluster: 'shop', neighbors: [] })),
  ),
  'a leaderless store': kvRow((host) => {
    const options = { cluster: 'shop', view: { epoch: 1, nodes: PAIR }, replicas: 2 };
    return pairOf(host, (ports) => openLeaderless({ bootstrap: true, ...ports, ...options }));
  }),
  'a chain': kvRow(async (host) => {
    const authority = await kvOf(host);
    return pairOf(host, (ports) =>
      openChain({ ...ports, cluster: 'shop', authority, nodes: PAIR }),
    );
  }),
  'Multi-Paxos': kvRow((host) =>
    pairOf(host, (ports) => openPaxosKv({ ...ports, members: PAIR, bootstrap: true })),
  ),
  'a sharded store': kvRow(async (host) => {
    const { own, clock, random } = host;
    const shards = { a: await kvOf(host, 'a'), b: await kvOf(host, 'b') };
    const options = { name: 'shop', map: shards.a, shards, splitAt: ['m'], clock, random };
    return own(await openSharded(options));
  }),
  'the map of a sharded store': row('shard ShardedKv', async (host) => {
    const { own, clock, random } = host;
    const shards = { a: await kvOf(host, 'a'), b: await kvOf(host, 'b') };
    const options = { name: 'shop', map: shards.a, shards, splitAt: ['m'], clock, random };
    const kv = own(await openSharded(options));
    return () => kv.map();
  }),
  'the keys of a cluster': kvRow(async (host) => (await memberOf(host)).kv),
  'a Paxos register': row('paxos Paxos', async (host) => {
    const paxos = await pairOf(host, (ports) =>
      openPaxos({ ...ports, members: PAIR, bootstrap: true }),
    );
    await paxos.propose('courier', 'ada');
    return () => Promise.all([paxos.propose('courier', 'bob'), paxos.learn('courier')]);
  }),

  'a Raft store': row(
    'raft-store RaftStoreHandle, raft-store StoreTransaction, cluster StoreTransaction',
    async (host) => {
      const member = await memberOf(host);
      const store = await member.store('shop', { topology: 'raft' }, { encoding: 'json' });
      await store.put('order', order());
      return () => Promise.all([store.get('order'), store.transaction((tx) => tx.get('order'))]);
    },
  ),
  'a snapshot of a Raft store': row(
    'raft-store StoreSnapshot, cluster StoreSnapshot',
    async (host) => {
      const member = await memberOf(host);
      const store = await member.store('shop', { topology: 'raft' }, { encoding: 'json' });
      await store.put('order', order());
      const snapshot = await store.snapshot();
      host.own({ close: () => snapshot[Symbol.asyncDispose]() });
      return () => snapshot.get('order');
    },
  ),
  'a collection': row('cluster CollectionReader', async (host) => {
    const member = await memberOf(host);
    const { orders } = await openCollections(member, 'shop', { orders: collection<Order>() });
    await orders.put('7', order());
    return () => orders.get('7');
  }),
  'a client of a Raft group': row('raft RaftClient', async ({ own, join, disk, clock, random }) => {
    const group = { members: ['a'], clock, random };
    const machine = { initial: order(), execute: () => {} };
    own(
      await openRaftMember({
        ...group,
        ...disk,
        ...machine,
        transport: join('a'),
        bootstrap: true,
      }),
    );
    const client = own(await connectRaftGroup({ ...group, transport: join('client') }));
    const watched = times(() => first(client.watch(undefined)));
    return () => Promise.all([client.query(undefined), watched.pop()]);
  }),
  'a Raft member': row('raft RaftMember', async ({ own, join, disk, clock, random }) => {
    const ports = { ...disk, transport: join('a'), clock, random };
    const machine = { initial: order(), execute: (state: Order, _: number) => state.lines };
    const member = own(
      await openRaftMember({ ...ports, ...machine, members: ['a'], bootstrap: true }),
    );
    const watched = times(() => first(member.watch()));
    return () => Promise.all([member.propose(1), member.query(), watched.pop()]);
  }),
  'transactions on a store': transactionRow('txn Transaction', async ({ store, clock, random }) =>
    openTransactions({ store: await store(), encoding: 'json', clock, random }),
  ),
  'transactions on a Kv': transactionRow('txn DistributedTransaction', async (host) => {
    const { clock, random } = host;
    return openTransactions({ kv: await kvOf(host), encoding: 'json', clock, random });
  }),

  'a journal': journalRow(journalOf),
  'a remote journal': journalRow(async (host) => {
    const { own, join, clock, random } = host;
    const served = { journal: await journalOf(host), transport: join('server') };
    own(serveJournal({ ...served, clock, random }));
    return own(connectJournal({ transport: join('client'), to: 'server', clock, random }));
  }),
  'a queue': row('broker Queue', async (host) => {
    const queue = await (await brokerOf(host)).broker.queue('jobs', { retentionMs: 60_000 });
    const id = await queue.add(order());
    queue.work(order);
    return async () => [await queue.waitFor(id), await queue.get(id)];
  }),
  'a topic': row('broker Topic', async (host) => {
    const topic = await (await brokerOf(host)).broker.topic('orders', { partitions: 1 });
    await topic.publish({ value: order() });
    return async () => (await first(topic.read(0)))![0]!.value;
  }),
  'a stream job': row('streams Job', async (host) => {
    const { own, clock, random } = host;
    const { journal, broker } = await brokerOf(host);
    const orders = await broker.topic('orders', { partitions: 1 });
    const pipeline = new Pipeline();
    pipeline
      .stream('orders')
      .keyBy(() => 'ada')
      .aggregate({ initial: order, add: (_, latest) => latest as Order }, { name: 'latest' });
    const options = { name: 'latest', partitions: 1, clock, random };
    const job = own(await openJob({ ...options, pipeline, journal, sources: { orders } }));
    await orders.publish({ value: order() });
    await job.caughtUp();
    return () => job.query('latest', 'ada');
  }),
  'an event store': shared(
    'eventstore EventStore, eventstore Model, eventstore ReadModel',
    async ({ own, store, clock }) => {
      const options = { store: await store(), projections: [carts], clock };
      const events = own(await openEventStore(options));
      const { position } = await events.execute(cart, 'ada', order());
      const model = await events.model(carts, { after: position });
      return async () => [await events.load(cart, 'ada'), model.get('ada'), [...model.entries()]];
    },
  ),

  'the result of a saga’s function': row('saga Run, saga Sagas', async (host) => {
    const sagas = await sagasOf(host);
    const run = await sagas.start(checkout, 'order');
    return () => Promise.all([run.result(), sagas.result('order')]);
  }),
  'the result of a saga’s builder': row('saga Run', async (host) => {
    const run = await (await sagasOf(host)).start(built, 'order');
    return () => run.result();
  }),
  'the progress of a saga': row('saga Sagas', async (host) => {
    const sagas = await sagasOf(host);
    const run = await sagas.start(checkout, 'order');
    return () => sagas.waitForProgress(run);
  }),
  'an idempotent call': row('resilience IdempotentCalls', async ({ store, clock }) => {
    const calls = new IdempotentCalls({ store: await store(), prefix: 'orders/', clock });
    return () => calls.run('order', order);
  }),

  'a cache with `freeze`': shared('cache Cache', ({ clock }) => {
    const cache = new Cache<string, Order>({ maxEntries: 10, freeze: true, clock });
    return () => cache.fetch('order', order);
  }),
  'a cluster’s cache': shared('cache ClusterCache', ({ own, join, clock, random }) => {
    const view = new HashRing({ epoch: 1, nodes: ['a'] });
    const options = { view, maxEntries: 10, transport: join('a'), clock, random };
    const cache = own(new ClusterCache<object>(options));
    return () => cache.fetch('order', () => ({ ...order(), image: Uint8Array.of(7) }));
  }),

  'a document': shared('crdt Document', () => {
    const document = new Document({ schema, replica: 'ada' });
    document.change(({ note }) => note.insert(0, 'milk'));
    return () => [document.value, document.save(), document.updateSince(new Map())];
  }),
  'the update of a document': row('crdt Document', () => {
    const document = new Document({ schema, replica: 'ada' });
    document.change(({ note }) => note.insert(0, 'milk'))!.fill(0);
    return () => {
      const copy = new Document({ schema, replica: 'bob' });
      copy.apply(document.updateSince(new Map()));
      return [copy.value.note];
    };
  }),
  'a room': shared('crdt Rooms', async ({ own, join, store, clock, random }) => {
    const ports = { store: await store(), transport: join('server'), clock, random };
    const rooms = own(new Rooms({ ...ports, access: () => 'write' }));
    await rooms.change('room', schema, ({ note }) => note.insert(0, 'milk'));
    return () => Promise.all([rooms.value('room', schema), rooms.read('room')]);
  }),

  'a text': row('crdt Text', () => {
    const note = new Text({ replica: 1 });
    note.insert(0, 'milk').fill(0);
    return () => [note.save(), note.updateSince(new Map())];
  }),

  'an index of places': row('index PlaceIndex', async ({ store }) => {
    const places = await openPlaceIndex({ store: await store(), name: 'airports' });
    await places.put('SFO', { lat: 37, lon: -122 });
    return () => [places.get('SFO'), places.near({ lat: 37, lon: -122 }, { km: 1 })];
  }),
  'a graph': row('index GraphIndex', async ({ store }) => {
    const graph = await openGraphIndex({ store: await store(), name: 'routes' });
    await graph.put('flight', { from: 'SFO', to: 'ORD' });
    return () => [graph.get('flight'), graph.neighbors('SFO')];
  }),
  'an object store': row('objects ObjectStore', async ({ own, disk, clock }) => {
    const bucket = own(await openDirectoryObjects({ ...disk, clock }));
    await bucket.put('report', 'text', { metadata: { author: 'ada' } });
    return async () => [await (await bucket.get('report'))!.bytes(), await bucket.list()];
  }),
  'the members of gossip': row('gossip Gossip', async ({ own, join, clock, random }) => {
    const options = { cluster: 'shop', seeds: ['a'], transport: join('a'), clock, random };
    const gossip = own(await openGossip({ ...options, metadata: { role: 'api' } }));
    await sleep(clock, 1);
    return () => gossip.members();
  }),
  'a preference list': row('hashring preferenceList', () => {
    const ring = new HashRing({ epoch: 1, nodes: PAIR });
    return () => preferenceList(ring, 'key', 2);
  }),
};

/** The other types of the API reference that can be read, each with the reason why it needs no row. */
export const WITHOUT_A_ROW: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries({
    'it is a port that our packages read': `streams Source, streams BatchObjects, storage File,
      saga RunIndex, saga PostgresClient, kv PostgresClient, journal PostgresClient, kv KvBackend,
      resilience IdempotencyStore, resilience RedisIdempotencyStore, raft RaftLog, raft MemoryRaftLog,
      index ByteSource, crdt RoomJournal, crdt RoomStore, crdt OtJournal, cache Tier, cache RedisTier`,
    'it reads through a type that has a row': `txn SerialTransaction, shard Cut, raft Transaction,
      raft TypedReader, journal ReplicatedJournal, cache KeyvStore, cluster ClusterHandle`,
    'it receives each value in a message':
      'storage TabStore, storage-lsm TabStore, storage-btree TabStore',
    'it returns numbers': `shard SpreadCounter, ratelimit ExpressStore, journal OwnNumbers,
      clock VersionVector`,
    'it returns a state or a draft, which only its own functions change': `crdt Lattice,
      crdt StoreType, crdt CausalContext, crdt DeltaReplica, crdt MapDraft`,
    'it needs a tier; it freezes its values, and the handler of Next.js copies them':
      'cache TieredCache, cache NextCacheHandler',
  }).flatMap(([reason, types]) => types.split(/,\s+/).map((type) => [type, reason])),
);
