/** Each way to read a value and write it back. */
import { Readable } from 'node:stream';
import { Cache } from '@ds/cache';
import { ManualClock } from '@ds/clock/memory';
import { collection, openCollections, type StandardSchema } from '@ds/cluster';
import { counter, Document, list, lww, map, richText, set, text } from '@ds/crdt/document';
import { openJournal } from '@ds/journal';
import { jsonKv, type Kv, openKv, textKv, update } from '@ds/kv';
import { avroKv, openAvroCodec } from '@ds/kv/avro';
import { type Body, type ObjectStore, openDirectoryObjects } from '@ds/objects';
import { openMemoryGroup } from '@ds/raft/memory';
import { CircuitBreaker } from '@ds/resilience';
import { type Encoding, openTables, table, typedStore } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openLsm } from '@ds/storage-lsm';
import { openTransactions } from '@ds/txn';
import { closedLater } from '../names/entrances.ts';
import type { RoundTrip, Rows } from './row.ts';
import { member, shop } from './shop.ts';

/** Decoders tend to drop a byte order mark. */
const TEXT = '\uFEFFtea\0\r\n😀';
const DATA = JSON.parse('{ "__proto__": { "b": null }, "1": [1e21, 0.1], "text": "\\ud800" }');
const RICH_DATA = {
  at: new Date(1),
  ids: new Set([2n ** 64n]),
  byName: new Map([['a', Number.NaN]]),
};

const newKv = async () => closedLater(await openKv({ store: new MemoryStore() }));
const bytesIn = async (kv: Kv) => (await kv.get('a'))!.value;

async function typed(encoding: Encoding, value: unknown): Promise<RoundTrip> {
  const db = typedStore(new MemoryStore(), { encoding });
  await db.put('a', value);
  return { writeBack: () => db.put('a', db.get('a')), stored: () => [...db.store.range()] };
}

async function inTable(encoding: 'json' | 'msgpack', data: object): Promise<RoundTrip> {
  const store = await openLsm('data', { fileSystem: new MemoryFileSystem(), encoding });
  const tables = { rows: table<{ id: number; name: string }>({ key: 'id', unique: ['name'] }) };
  const { rows } = closedLater(await openTables(store, { tables }));
  await rows.put({ ...data, id: 1, name: 'a' });
  return {
    writeBack: () => rows.put(rows.get({ name: 'a' })!),
    stored: () => [...store.store.range()],
  };
}

async function viewed<V>(view: (kv: Kv) => Kv<V, string>, value: V): Promise<RoundTrip> {
  const kv = await newKv();
  await view(kv).put('a', value as never);
  return {
    writeBack: () => update(view(kv), 'a', (read) => read as never),
    stored: () => bytesIn(kv),
  };
}

async function transacted(encoding: 'text' | 'json', value: unknown): Promise<RoundTrip> {
  const store = new MemoryStore();
  const db = closedLater(await openTransactions({ store, encoding }));
  await db.run((tx) => tx.put('a', value));
  return {
    writeBack: () => db.run(async (tx) => tx.put('a', await tx.get('a'))),
    stored: () => [...store.range()],
  };
}

type WriteBack = (view: Kv<unknown, string>, read: unknown) => Promise<unknown>;

const WRITES: Readonly<Record<string, WriteBack>> = {
  put: (view, read) => view.put('a', read),
  batch: (view, value) => view.batch([{ type: 'put', key: 'a', value }]),
  update: (view) => update(view, 'a', (read) => read),
};

/** A program with the schema `older` writes back a value that a program with `newer` has stored. */
function avroRows(name: string, older: object, newer: object, value: unknown): Rows<RoundTrip> {
  const arrange = async (write: WriteBack): Promise<RoundTrip> => {
    const kv = await newKv();
    const open = async (schema: object) =>
      avroKv(kv, closedLater(await openAvroCodec({ registry: kv, subject: 'order', schema })));
    const old = await open(older);
    await (await open(newer)).put('a', value);
    return {
      writeBack: async () => write(old, (await old.get('a'))!.value),
      stored: () => bytesIn(kv),
      refusal: /upgrade this program's schema|the codec failed to encode/,
    };
  };
  // A bare symbol cannot carry the mark of a lossy decoding, so only `update` protects it.
  const rows = Object.entries(WRITES)
    .filter(([call]) => typeof value === 'object' || call === 'update')
    .map(([call, write]) => [`avroKv: ${call} of ${name}`, () => arrange(write)]);
  return Object.fromEntries(rows);
}

const status = (...symbols: string[]) => ({
  type: 'enum',
  name: 'Status',
  symbols,
  default: 'OTHER',
});
const order = (...names: string[]) => ({
  type: 'record',
  name: 'Order',
  fields: names.map((name) => ({ name, type: 'string', default: '' })),
});

/** It hashes a password each time that it parses one. */
const HASHING: StandardSchema<unknown, { password: string }> = {
  '~standard': {
    version: 1,
    validate: (user) => ({ value: { password: `#${Object(user).password}` } }),
  },
};
const CHANGED_BY_SCHEMA = /password/;

async function withObject(): Promise<{ objects: ObjectStore; stored(): Promise<unknown> }> {
  const fileSystem = new MemoryFileSystem();
  const objects = closedLater(await openDirectoryObjects({ fileSystem, directory: 'data' }));
  await objects.put('a', 'tea', { contentType: 'text/plain', metadata: { owner: 'ada' } });
  return { objects, stored: async () => ({ ...(await objects.head('a')), modifiedMs: 0 }) };
}

/** A first use has read the stream, which would give the put no bytes. */
function spentBody(
  open: (objects: ObjectStore) => Body | Promise<Body>,
  use: (body: Body, objects: ObjectStore) => Promise<unknown>,
): () => Promise<RoundTrip> {
  return async () => {
    const { objects, stored } = await withObject();
    const body = await open(objects);
    await use(body, objects);
    return { writeBack: () => objects.put('a', body), stored, refusal: /already read/ };
  };
}

const ownBody = async (objects: ObjectStore) => (await objects.get('a'))!.body;
const readAll = (body: Body) => Array.fromAsync(body as AsyncIterable<unknown>);
const failedPut = (body: Body, objects: ObjectStore) =>
  objects.put('a', body, { if: 'absent' }).catch(() => {});

export const ROUND_TRIPS: Rows<RoundTrip> = {
  'TypedStore: JSON': () => typed('json', DATA),
  'TypedStore: MessagePack': () => typed('msgpack', RICH_DATA),
  'TypedStore: text': () => typed('text', TEXT),
  'a table: JSON': () => inTable('json', DATA),
  'a table: MessagePack': () => inTable('msgpack', RICH_DATA),
  textKv: () => viewed(textKv, TEXT),
  jsonKv: () => viewed(jsonKv, DATA),
  'jsonKv: null': () => viewed(jsonKv, null),
  'Transactions: JSON': () => transacted('json', DATA),
  'Transactions: text': () => transacted('text', TEXT),

  ...avroRows('a record with a later field', order('item'), order('item', 'note'), {
    item: 'tea',
    note: 'hot',
  }),
  ...avroRows('a later symbol', status('OTHER'), status('OTHER', 'PAID'), 'PAID'),
  ...avroRows(
    'a later symbol or null',
    ['null', status('OTHER')],
    ['null', status('OTHER', 'PAID')],
    'PAID',
  ),

  async 'StoreHandle: update of a key with a TTL'() {
    const store = await shop();
    await store.put('session', 1, { ttlMs: 3_600_000 });
    return {
      writeBack: () => update(store, 'session', (read) => read),
      stored: async () => ({ ...(await store.get('session')), version: '' }),
    };
  },
  async 'StoreHandle: a schema that changes its input'() {
    const plain = await (await member()).store('shop', { topology: 'raft' }, { encoding: 'json' });
    await plain.put('ada', { password: '#secret' });
    const users = await (await member()).store('shop', undefined, { schema: HASHING });
    return {
      writeBack: async () => users.put('ada', (await users.get('ada'))!.value),
      stored: () => plain.get('ada'),
      refusal: CHANGED_BY_SCHEMA,
    };
  },
  async 'Collection: a schema that changes its input'() {
    const definitions = { users: collection({ schema: HASHING }) };
    const { users, store } = await openCollections(await member(), 'shop', definitions);
    await store.put('users/ada', { password: '#secret' });
    return {
      writeBack: async () => users.put('ada', (await users.get('ada'))!),
      stored: () => store.get('users/ada'),
      refusal: CHANGED_BY_SCHEMA,
    };
  },
  async 'Cluster: JSON'() {
    const cluster = await member();
    await cluster.put('data', DATA);
    return {
      writeBack: async () => cluster.put('data', await cluster.get('data')),
      stored: async () => JSON.stringify(await cluster.get('data')),
    };
  },

  async 'ObjectStore: copy onto itself'() {
    const { objects, stored } = await withObject();
    return { writeBack: () => objects.copy('a', 'a'), stored };
  },
  'ObjectStore: its own body, after reading it': spentBody(ownBody, readAll),
  'ObjectStore: its own body, after a failed put': spentBody(ownBody, failedPut),
  'ObjectStore: a Node stream, after reading it': spentBody(() => Readable.from(['tea']), readAll),
  'ObjectStore: a Node stream, after a failed put': spentBody(
    () => Readable.from(['tea']),
    failedPut,
  ),
  'ObjectStore: a web stream, after a failed put': spentBody(
    () => new Blob(['tea']).stream() as Body,
    failedPut,
  ),
  'ObjectStore: an iterator, after a failed put': spentBody(() => ['tea'].values(), failedPut),

  async Journal() {
    const journal = closedLater(await openJournal({ store: new MemoryStore() }));
    const append = (data: unknown) =>
      journal.append([{ stream: 'a', records: [{ type: 'set', data }] }]);
    const newest = async () =>
      (await Array.fromAsync(journal.read({ stream: 'a' }))).flat().at(-1)!.data;
    await append(DATA);
    return {
      writeBack: async () => append(await newest()),
      stored: async () => JSON.stringify(await newest()),
    };
  },
  async RaftMember() {
    const group = await openMemoryGroup({
      members: ['a'],
      initial: { cart: { items: [{ name: 'tea' }], note: null } },
      execute(state) {
        state.cart = { ...state.cart, items: state.cart.items.map((item) => ({ ...item })) };
      },
    });
    const only = closedLater(group).member('a');
    return { writeBack: () => only.propose(undefined), stored: () => only.query(undefined) };
  },
  'Document: assign of a copy'() {
    const schema = {
      title: text(),
      body: richText({ bold: 'expand' }),
      likes: counter(),
      cards: list({ id: lww(''), votes: counter() }),
      owners: map(lww('')),
      tags: set(),
    };
    const document = new Document({ schema, replica: 'a' });
    document.change((draft) => {
      draft.title.insert(0, 'plan');
      draft.body.insert(0, 'tea');
      draft.likes.add(3);
      draft.cards.push({ id: 'one', votes: 2 });
      draft.owners.set('one', 'ada');
      draft.tags.add('urgent');
    });
    return {
      writeBack: () => document.assign((state) => structuredClone(state)),
      stored: () => [document.value, document.version()],
    };
  },
  'Cache: load of a dump'() {
    const cache = new Cache<string, number>({ maxEntries: 10, clock: new ManualClock() });
    cache.set('expiring', 1, { ttlMs: 1_000, tags: ['tag'] });
    cache.set('lasting', 2);
    return { writeBack: () => cache.load(cache.dump()), stored: () => new Map(cache.dump()) };
  },
  'CircuitBreaker: adopt of a save'() {
    const breaker = new CircuitBreaker({ clock: new ManualClock() });
    breaker.open(5_000);
    return {
      writeBack: () => breaker.adopt(breaker.save()),
      stored: () => [breaker.state, breaker.save()],
    };
  },
};
