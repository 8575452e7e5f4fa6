/** Probes of the nine packages that the README starts with. */
import { writeFileSync } from 'node:fs';
import { Cache } from '@ds/cache';
import { decodeVersionVector, HybridLogicalClock, LamportClock, parseTimestamp } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { Text } from '@ds/crdt';
import { Document, list } from '@ds/crdt/document';
import { HashRing, nextView, preferenceList } from '@ds/hashring';
import { openKvStateMachine, openRaftLog } from '@ds/raft';
import { openMemoryCluster } from '@ds/raft/memory';
import { ConcurrencyLimiter, RateLimiter } from '@ds/ratelimit';
import { NonRetryableError, openSagas, saga } from '@ds/saga';
import type { Batch, FileSystem, KeyValueStore } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { nodeFileSystem } from '@ds/storage/node';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { bytes, type Probes } from './observe.ts';

const ABORTED = AbortSignal.abort();
const GARBAGE = Uint8Array.of(255, 255, 255);

/** Keeping them breaks a rule of the port, as a read cache in front of an engine easily does. */
async function keptValues(): Promise<number[][]> {
  const kept: Uint8Array[] = [];
  class KeepingStore extends MemoryStore {
    override write(batch: Batch): Promise<void> {
      for (const each of batch)
        if (each.type === 'put' && each.value.length === 1) kept.push(each.value);
      return super.write(batch);
    }
  }
  const machine = await openKvStateMachine({
    store: new KeepingStore(),
    apply(transaction, command) {
      transaction.put(command, command);
      return command;
    },
  });
  for (const index of [1, 2, 3]) {
    await machine.apply([{ index, term: 1, kind: 'command', command: Uint8Array.of(index) }]);
  }
  return kept.map((value) => [...value]);
}

async function raft(probes: Probes): Promise<void> {
  // A stall of the machine does not advance this clock, so it causes no election.
  const clock = new ManualClock();
  const cluster = await openMemoryCluster({ apply: (_store, command) => command, clock });
  const ticking = setInterval(() => clock.advance(1), 1);
  const leader = await cluster.leader();
  const follower = [...cluster.nodes.values()].find((node) => node !== leader)!;
  const command = bytes('command');
  await probes.options('propose', ['signal', 'tag'], (given) => leader.propose(command, given));
  await probes.options('readIndex', ['maxStalenessMs'], (given) => leader.readIndex(given));
  await probes.call('propose of a Buffer', () => leader.propose(Buffer.from('command')));
  await probes.call('propose of no bytes', () => leader.propose(new Uint8Array()));
  await probes.call('propose on a follower', () => follower.propose(command));
  await probes.call('an aborted propose', () => leader.propose(command, { signal: ABORTED }));
  await probes.call('a transfer to a stranger', () => leader.transferLeadership('stranger'));
  await cluster.close();
  clearInterval(ticking);
  await probes.call('propose after close', () => leader.propose(command));
  await probes.result('the values that a store of the user keeps from its writes', keptValues);

  const log = { fileSystem: nodeFileSystem(), directory: 'raft/log', self: 'a', clusterId: 'shop' };
  const first = await openRaftLog(log);
  await probes.call('a second open of a log', () => openRaftLog(log));
  await first.close();
  await probes.modes('a log', log.directory);
  await probes.call('the log of another node', () => openRaftLog({ ...log, self: 'b' }));
}

async function crdt(probes: Probes): Promise<void> {
  const create = (given: object = {}): Text => new Text({ replica: 1, ...given });
  await probes.values('new Text', ['maxPendingBytes'], create);
  await probes.call('insert beyond the end', () => create().insert(1, 'a'));
  await probes.call('insert of nothing', () => create().insert(0, ''));
  await probes.call('insert of a lone surrogate', () => create().insert(0, '\ud800'));
  await probes.call('delete beyond the end', () => create().delete(0, 1));
  await probes.call('apply of garbage', () => create().apply(GARBAGE));
  await probes.call('load of garbage', () => Text.load(GARBAGE, { replica: 1 }));
  await probes.call('an update under its own replica id', () => {
    const text = create();
    text.insert(0, 'a');
    text.apply(create().insert(0, 'bc'));
  });
  await probes.result('concurrent inserts, one of them applied twice from a Buffer', () => {
    const [text, update] = [create(), Buffer.from(create({ replica: 2 }).insert(0, 'right'))];
    text.insert(0, 'left');
    text.apply(update);
    text.apply(update);
    return text.toString();
  });
  const schema = { todos: list({ title: '', done: false }) };
  await probes.values('a new item of a list', ['title', 'done'], (item) =>
    new Document({ replica: 1, schema }).change(({ todos }) => todos.push(item)),
  );
}

async function hashring(probes: Probes): Promise<void> {
  const nodes = ['a', 'b', 'c'];
  const create = (given: object = {}): HashRing => new HashRing({ epoch: 1, nodes, ...given });
  await probes.values('new HashRing', ['points'], create);
  await probes.call('a node that is listed twice', () => create({ nodes: ['a', 'a'] }));
  await probes.call('ownerOf without nodes', () => create({ nodes: [] }).ownerOf('key'));
  await probes.call('a next view of the same epoch', () => nextView(create(), { epoch: 1, nodes }));
  await probes.call('more replicas than nodes', () => preferenceList(create(), 'key', 4));
  await probes.result('the owners of text and bytes', () =>
    ['', 'user:42', 'zoë', bytes('zoë'), Buffer.from('x')].map((key) => create().ownerOf(key).node),
  );
}

async function clock(probes: Probes): Promise<void> {
  const options = ['maxOffsetMs', 'refuseForwardJumps', 'startAboveMs'];
  await probes.options('new HybridLogicalClock', options, (given) => new HybridLogicalClock(given));
  const hybrid = () => new HybridLogicalClock({ clock: new ManualClock({ wallMs: 1_000 }) });
  await probes.values('receive', ['wallMs', 'logical'], (given: object) =>
    hybrid().receive({ wallMs: 1_000, logical: 0, ...given }),
  );
  await probes.call('a remote clock far ahead', () =>
    hybrid().receive({ wallMs: 1e9, logical: 0 }),
  );
  await probes.call('an empty id', () => new LamportClock({ id: '' }));
  await probes.call('parseTimestamp of garbage', () => parseTimestamp('soon'));
  await probes.call('decodeVersionVector of garbage', () => decodeVersionVector(GARBAGE));
  await probes.values('setTimer', ['delayMs'], ({ delayMs }) =>
    new ManualClock().setTimer(delayMs, () => {}),
  );
}

async function sagas(probes: Probes): Promise<void> {
  const calls: string[] = [];
  const trip = saga('trip')
    .step('hotel', { run: () => calls.push('book'), compensate: () => void calls.push('cancel') })
    .step('visa', { run: () => Promise.reject(new NonRetryableError('no')), compensate: null });
  const open = (given: object = {}) =>
    openSagas({ store: new MemoryStore(), sagas: [trip], ...given });
  await probes.values('openSagas', ['maxRunning', 'retentionMs'], async (given) =>
    (await open(given)).close(),
  );
  const opened = await open();
  await probes.call('a failed saga', async () => (await opened.start(trip, 'first')).result());
  await probes.call('the same start again', () => opened.start(trip, 'first'));
  await probes.call('its id with another input', () => opened.startByName('trip', 'first', 1));
  await probes.result('the calls that its steps have seen', () => [...calls]);
  await probes.call('an unknown definition', () => opened.startByName('cruise', 'second'));
  await probes.call('an empty id', () => opened.start(trip, ''));
  await probes.call('an input that is not JSON', () => opened.startByName('trip', 'third', 1n));
  await probes.call('a signal to an unknown saga', () => opened.signal('unknown', 'paid'));
  await probes.call('a signal to an ended saga', () => opened.signal('first', 'paid'));
  await probes.call('retry of an ended saga', () => opened.retry('first'));
  await probes.options('result', ['signal'], (given) => opened.result('first', given));
  await opened.close();
  await probes.call('start after close', () => opened.start(trip, 'late'));
}

async function ratelimit(probes: Probes): Promise<void> {
  const create = (given: object = {}): RateLimiter =>
    new RateLimiter({ limit: 2, per: 'minute', clock: new ManualClock(), ...given });
  await probes.values('new RateLimiter', ['burst', 'maxKeys', 'algorithm'], create);
  await probes.values('decide', ['cost'], ({ cost }) => create().decide('key', cost));
  await probes.call('decide of an empty key', () => create().decide(''));
  await probes.result('the waits of three requests at a limit of two', () => {
    const limiter = create();
    return [1, 2, 3].map(() => limiter.decide('key').retryAfterMs);
  });
  const limiter = new ConcurrencyLimiter({ limit: 1, maxWaiting: 0 });
  await probes.options('run', ['signal'], (given) => limiter.run(() => {}, given));
  await probes.call('run beyond the limit', () => limiter.run(() => limiter.run(() => {})));
}

async function cache(probes: Probes): Promise<void> {
  const create = (given: object = {}) => new Cache<string, unknown>({ maxEntries: 9, ...given });
  await probes.values('new Cache', ['ttlMs', 'ttlJitter', 'loadTimeoutMs', 'freeze'], create);
  await probes.options('set', ['ttlMs', 'tags'], (given) => create().set('key', 1, given));
  await probes.options('fetch', ['ttlMs', 'signal'], (given) => create().fetch('key', Date, given));
  await probes.call('set of undefined', () => create().set('key', undefined));
  await probes.call('an aborted fetch', () => create().fetch('key', Date, { signal: ABORTED }));
  await probes.call('a loader that fetches its own key', () => {
    const own = create();
    return own.fetch('key', () => own.fetch('key', Date));
  });
  await probes.result('the loads of three concurrent fetches', async () => {
    const shared = create();
    let loads = 0;
    await Promise.all([1, 2, 3].map(() => shared.fetch('key', async () => (loads += 1))));
    return loads;
  });
}

type OpenEngine = (options: {
  directory: string;
  fileSystem: FileSystem;
}) => Promise<KeyValueStore>;

async function engine(probes: Probes, name: string, open: OpenEngine): Promise<void> {
  await probes.values('open', ['maxValueBytes', 'blockingSync'], async (given: object) => {
    const store = await open({ directory: 'data', fileSystem: new MemoryFileSystem(), ...given });
    await store.close();
  });
  const onDisk = { directory: `${name}/data`, fileSystem: nodeFileSystem() };
  const store = await open(onDisk);
  const put = (key: Uint8Array, value: Uint8Array, options?: never): Promise<void> =>
    store.write([{ type: 'put', key, value }], options);
  const [key, value] = [bytes('key'), bytes('value')];
  await probes.options('write', ['durable'], (given) => put(key, value, given));
  await probes.options('range', ['limit', 'reverse', 'gte'], (given) => [...store.range(given)]);
  await probes.result('the limits', () => [store.maxKeyBytes, store.maxValueBytes]);
  await probes.call('Buffers', () => put(Buffer.from('key'), Buffer.from('value')));
  await probes.call('an empty batch', () => store.write([]));
  await probes.call('an empty key', () => put(new Uint8Array(), value));
  await probes.call('an empty value', () => put(key, new Uint8Array()));
  await probes.call('a key above the limit', () => put(new Uint8Array(store.maxKeyBytes + 1), key));
  await probes.call('reversed bounds', () => [...store.range({ gte: value, lt: key })]);
  await probes.call('a second open', () => open(onDisk));
  await store.close();
  await probes.call('get after close', () => store.get(key));
  await probes.call('write after close', () => put(key, value));
  await probes.modes('a store', onDisk.directory);
  writeFileSync(`${name}/file`, '');
  await probes.call('a file as the directory', () =>
    open({ ...onDisk, directory: `${name}/file` }),
  );
}

export const LIBRARIES: Readonly<Record<string, (probes: Probes) => Promise<void>>> = {
  raft,
  crdt,
  hashring,
  clock,
  saga: sagas,
  ratelimit,
  cache,
  'storage-lsm': (probes) => engine(probes, 'lsm', openLsmStore),
  'storage-btree': (probes) => engine(probes, 'btree', openBtreeStore),
};
