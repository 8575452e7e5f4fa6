/**
 * The calls whose work is counted: those of the first example in each main package's README, and a
 * few other hot paths. They also run against the last release, so they use only its API.
 *
 * Each export gets a process of its own, because rows in one process affect each other's compiled code.
 */
import { join } from 'node:path';
import { Cache } from '@ds/cache';
import {
  formatSortableTimestamp,
  HybridLogicalClock,
  parseSortableTimestamp,
  systemClock,
} from '@ds/clock';
import { Document, list, richText, text } from '@ds/crdt/document';
import { HashRing, nextView, preferenceList } from '@ds/hashring';
import { openKv } from '@ds/kv';
import { openMemoryGroup } from '@ds/raft/memory';
import { RateLimiter } from '@ds/ratelimit';
import { openSagas, saga } from '@ds/saga';
import type { TypedStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { openBtree } from '@ds/storage-btree';
import { openLsm } from '@ds/storage-lsm';
import { Requests } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import type { AddRow, Group } from './windows.ts';

const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index));
/** Visits the numbers below `count` in a scattered order. */
const scattered = (serial: number, count: number): number => (serial * 7919) % count;

export const clock: Group = async (row) => {
  const [berlin, paris] = [new HybridLogicalClock(), new HybridLogicalClock()];
  await row('clock: stamp, format, parse, update', 256, () =>
    paris.update(parseSortableTimestamp(formatSortableTimestamp(berlin.now(), 'berlin'))),
  );
  await row('clock: new clock', 256, () => new HybridLogicalClock());
};

export const hashring: Group = async (row) => {
  const nodes = ['cache-1', 'cache-2', 'cache-3'];
  const ring = new HashRing({ epoch: 1, nodes });
  const keyOf = (serial: number): string => `user:${scattered(serial, 1_000)}`;
  await row('hashring: ownerOf', 1_000, (i) => ring.ownerOf(keyOf(i)));
  await row('hashring: two replicas', 1_000, (i) => preferenceList(ring, keyOf(i), 2));
  await row('hashring: new ring', 2, (i) => new HashRing({ epoch: 1, nodes }).ownerOf(keyOf(i)));
  await row('hashring: nextView', 2, (i) =>
    nextView(ring, { epoch: 2, nodes: [...nodes, 'cache-4'] }).ownerOf(keyOf(i)),
  );
};

export const ratelimit: Group = async (row) => {
  const create = (limit: number): RateLimiter => new RateLimiter({ limit, per: 'minute' });
  const [generous, strict] = [create(100), create(1)];
  await row('ratelimit: decide', 1_000, (i) => generous.decide(`user ${scattered(i, 1_000)}`));
  await row('ratelimit: decide, denied', 1_000, (i) =>
    strict.decide(`user ${scattered(i, 1_000)}`),
  );
  await row('ratelimit: new limiter', 64, () => create(100));
};

export const cache: Group = async (row) => {
  const create = (): Cache<string, unknown> => new Cache({ maxEntries: 10_000, ttlMs: 60_000 });
  const [hot, churning] = [create(), create()];
  const loader = async (id: string): Promise<object> => ({ id });
  for (let i = 0; i < 10_000; i += 1) for (const each of [hot, churning]) each.set(`user:${i}`, i);

  await row('cache: get, hit', 1_000, (i) => hot.get(`user:${scattered(i, 1_000)}`));
  await row('cache: get, miss', 1_000, (i) => hot.get(`none:${scattered(i, 1_000)}`));
  await row('cache: fetch, hit', 1_000, (i) => hot.fetch(`user:${scattered(i, 1_000)}`, loader));
  await row('cache: set, evicting', 1_000, (i) => churning.set(`set:${i}`, i));
  await row('cache: fetch, miss', 1_000, (i) => churning.fetch(`new:${i}`, loader));
  await row('cache: new cache', 32, create);
};

export const lsm: Group = (row, folder) => engine('storage-lsm', openLsm, row, folder);

export const btree: Group = async (row, folder) => {
  await engine('storage-btree', openBtree, row, folder);
  const db = await openBtree(join(folder, 'transactions'));
  await row('storage-btree: durable transaction', 16, (i) =>
    db.transact((tx) => tx.put(['user', i], { name: 'Grace' }), { durable: true }),
  );
};

async function engine(
  name: string,
  open: (directory: string) => Promise<Pick<TypedStore, 'get' | 'put' | 'range' | 'close'>>,
  row: AddRow,
  folder: string,
): Promise<void> {
  const keyOf = (serial: number): [string, number] => ['user', scattered(serial, 4_000)];
  const userOf = (serial: number): object => ({ name: `User ${serial}`, age: serial % 90 });
  const filled = await open(join(folder, 'read'));
  for (let i = 0; i < 4_000; i += 1) await filled.put(keyOf(i), userOf(i), { durable: false });
  await filled.close();

  const [reading, writing] = [await open(join(folder, 'read')), await open(join(folder, 'write'))];
  await row(`${name}: get`, 500, (i) => reading.get(keyOf(i)));
  await row(`${name}: put`, 200, (i) => writing.put(keyOf(i), userOf(i), { durable: false }));
  await row(`${name}: durable put`, 16, (i) => writing.put(keyOf(i), userOf(i), { durable: true }));
  await row(`${name}: range of 100`, 8, () => [...reading.range({ prefix: ['user'], limit: 100 })]);
  await row(`${name}: open and close`, 1, async () => (await open(join(folder, 'empty'))).close());
}

const COUNTER = {
  initial: { count: 0 },
  execute: (state: { count: number }, by: number): number => (state.count += by),
};

export const raft: Group = async (row) => {
  const leader = await (await openMemoryGroup(COUNTER)).leader();
  await row('raft: propose, one in flight', 40, () => leader.propose(1));
};

export const raftCalls: Group = async (row) => {
  const leader = await (await openMemoryGroup(COUNTER)).leader();
  await row('raft: 64 proposals in flight', 1, () =>
    Promise.all(times(64, () => leader.propose(1))),
  );
  await row('raft: query', 40, () => leader.query());
};

export const raftLife: Group = (row) =>
  row('raft: open, replace the leader, close', 1, async () => {
    const group = await openMemoryGroup(COUNTER);
    await (await group.leader()).close({ transfer: false });
    await group.leader();
    await group.close();
  });

// The sagas use `openSagas`, because `openMemorySagas` adds replays that only tests pay for.
export const sagaSteps: Group = async (row) => {
  const order = saga('order', async (ctx) => {
    await ctx.step('reserve', { run: () => 1, compensate: () => {} });
    await ctx.step('charge', { run: () => true });
    return ctx.pivot('ship', { run: () => 'sent' });
  });
  const sagas = await openSagas({ store: new MemoryStore(), sagas: [order] });
  await row('saga: three steps', 16, async (i) =>
    (await sagas.start(order, `order-${i}`)).result(),
  );
};

export const sagaCalls: Group = async (row) => {
  const order = saga('order', (ctx) => ctx.receive('card', { timeoutMs: 86_400_000 }));
  const sagas = await openSagas({ store: new MemoryStore(), sagas: [order] });
  await row('saga: start, signal, receive', 16, async (i) => {
    const run = await sagas.start(order, `order-${i}`);
    await sagas.signal(`order-${i}`, 'card', 'good');
    await run.result();
  });
  await row('saga: open and close', 2, async () =>
    (await openSagas({ store: new MemoryStore(), sagas: [order] })).close(),
  );
};

export const crdt: Group = async (row) => {
  const schema = { todos: list({ title: '', priority: 0 }), note: text() };
  const create = (replica: string): Document<typeof schema> => new Document({ replica, schema });
  const [alice, bob, writer] = [create('alice'), create('bob'), create('writer')];
  bob.apply(
    alice.change(({ todos }) => todos.push(...times(1_000, (i) => ({ title: `Task ${i}` })))),
  );
  await row('crdt: edit a todo, apply, read both', 100, (i) => {
    bob.apply(alice.change(({ todos }) => void (todos.at(scattered(i, 1_000))!.priority = i)));
    return [alice.value, bob.value];
  });

  writer.change(({ note }) => note.insert(0, 'Some ordinary words. '.repeat(1_000)));
  await row('crdt: a keystroke', 256, (i) => {
    // Runs of 32 keystrokes, at scattered places.
    const at = scattered(i >> 5, 21_000) + (i & 31);
    writer.change(({ note }) => note.insert(at, 'some words '[i % 11]!));
  });
  const saved = writer.save();
  await row(
    'crdt: open that text',
    1,
    () => Document.load(saved, { replica: 'reader', schema }).value,
  );

  await row('crdt: new documents, push, apply', 16, () => {
    const update = create('alice').change(({ todos }) => todos.push({ title: 'Buy milk' }));
    create('bob').apply(update);
  });
};

export const crdtRichText: Group = async (row) => {
  const schema = { article: richText({ bold: 'expand' }) };
  const writer = new Document({ replica: 'writer', schema });
  writer.change(({ article }) => {
    article.insert(0, 'Some ordinary words. '.repeat(300));
    for (let i = 0; i < 300; i += 1) article.mark(21 * i + 5, 8, 'bold');
  });
  await row('crdt: a keystroke in rich text, read', 64, (i) => {
    writer.change(({ article }) => article.insert(scattered(i, 6_300), 'x'));
    return writer.value;
  });
};

export const ports: Group = async (row) => {
  const value = new Uint8Array(100).fill(7);
  const network = new MemoryNetwork();
  const connect = (self: string): Requests<unknown, unknown> =>
    new Requests({
      transport: network.join(self),
      clock: systemClock,
      name: 'echo',
      decodeRequest: (plain) => plain,
      decodeResponse: (plain) => plain,
    });
  const caller = connect('caller');
  connect('callee').serve((_from, request) => request);
  await row('transport: a request', 64, () =>
    caller.request('callee', value, { timeoutMs: 60_000 }),
  );

  const kv = await openKv({ store: new MemoryStore() });
  await row('kv: put', 100, (i) => kv.put(`user:${scattered(i, 1_000)}`, value));
  await row('kv: get', 100, (i) => kv.get(`user:${scattered(i, 1_000)}`));
};
