/** The rows of conditions, expiry, idempotency keys, access checks and encryption. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { openBroker } from '@ds/broker';
import { dashboard } from '@ds/broker/dashboard';
import { Cache, memoize, writeThrough } from '@ds/cache';
import { ClusterCache } from '@ds/cache/cluster';
import { collection, connectCluster, openCluster } from '@ds/cluster';
import { serveOt } from '@ds/crdt/ot';
import { aggregate, openEventStore } from '@ds/eventstore';
import { openGateway } from '@ds/gateway';
import { HashRing } from '@ds/hashring';
import { openJournal } from '@ds/journal';
import { openKv, serveKv, update } from '@ds/kv';
import { connectEtcdKv } from '@ds/kv/etcd';
import { openDirectoryObjects } from '@ds/objects';
import { openRaftMember, serveClients } from '@ds/raft';
import { acquireLock, encodeCommand, openCoordinationMachine } from '@ds/raft/coordination';
import { createRaftKv } from '@ds/raft/kv';
import { openRing } from '@ds/raft/ring';
import { openMultiLeader } from '@ds/replication';
import { openMemorySagas, saga } from '@ds/saga';
import { table } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { openClientListener, openClientTransport, openWebSocketTransport } from '@ds/transport-ws';
import { openTransactions } from '@ds/txn';
import { closedLater } from '../names/entrances.ts';
import { MISSING, on, type Rows, unsetting } from './row.ts';

const SECRET = 's'.repeat(32);
const store = () => new MemoryStore();
const disk = () => ({ fileSystem: new MemoryFileSystem(), directory: 'data' });
const transport = () => closedLater(new MemoryNetwork().join('a'));
const journal = async () => closedLater(await openJournal({ store: store() }));
const MACHINE = { initial: {}, execute: () => {} };
const group = () => ({ ...disk(), members: ['a'], transport: transport(), bootstrap: true });
const raftNode = async () => closedLater(await openRaftMember({ ...group(), ...MACHINE })).node;
const nothing = on(() => undefined);

const kv = on(
  async () => closedLater(await openKv({ store: store() })),
  (each) => each.range(),
);

const objects = on(
  async () => {
    const opened = closedLater(await openDirectoryObjects(disk()));
    await opened.put('a', 'text');
    return opened;
  },
  (each) => each.list(),
);

const broker = on(
  async () => {
    const opened = closedLater(await openBroker({ journal: await journal() }));
    return { opened, queue: await opened.queue('mail'), topic: await opened.topic('orders') };
  },
  ({ queue, topic }) => Promise.all([queue.counts(), topic.offsets()]),
);

const cache = on(
  () => new Cache<string, number>({ maxEntries: 10 }),
  (each) => [...each],
);

const order = saga('order', (context) => context.step('pay', { run: () => {} }));
const counter = aggregate('counter', {
  initialState: 0,
  decide: () => ({ type: 'counted' }),
  evolve: (count: number) => count + 1,
});
const put = { type: 'put', key: 'k', value: 'v' } as const;
const noted = { stream: 'log', records: [{ type: 'noted' }] };

export const RESTRICTIONS: Rows = {
  ...unsetting(kv, {
    'Kv.put: if, fence': (each, unset) => each.put('k', 'v', unset),
    'Kv.delete: if, fence': (each, unset) => each.delete('k', unset),
    'Kv.get: fence': (each, unset) => each.get('k', unset),
    'a write of Kv.batch: if': (each, unset) => each.batch([{ ...put, ...unset }]),
    'update: fence, ttlMs': (each, unset) => update(each, 'k', () => 'v', unset),
    'serveKv: authorize': (each, unset) => serveKv(each, { transport: transport(), ...unset }),
  }),
  ...unsetting(objects, {
    'ObjectStore.put: if': (each, unset) => each.put('a', 'other', unset),
    'ObjectStore.get: if': (each, unset) => each.get('a', unset),
    'ObjectStore.copy: if': (each, unset) => each.copy('a', 'b', unset),
    'ObjectStore.delete: if': (each, unset) => each.delete('a', unset),
  }),
  ...unsetting(
    on(journal, (each) => Array.fromAsync(each.read())),
    {
      'a write of Journal.append: expectedVersion': (each, unset) =>
        each.append([{ ...noted, ...unset }]),
      'a record of Journal.append: id': (each, unset) =>
        each.append([{ ...noted, records: [{ type: 'noted', ...unset }] }]),
      'serveOt: access': (each, unset) =>
        serveOt({ journal: each, transport: transport(), ...unset }),
    },
  ),
  ...unsetting(broker, {
    'Queue.add: deduplicationId': ({ queue }, unset) => queue.add(1, unset),
    'Topic.publish: id': ({ topic }, unset) => topic.publish({ value: 1, ...unset }),
    'dashboard: token': ({ opened }, unset) => dashboard({ broker: opened, ...unset }),
  }),
  ...unsetting(cache, {
    'Cache.set: ttlMs': (each, unset) => each.set('a', 1, unset),
    'Cache.fetch: ttlMs': (each, unset) => each.fetch('a', () => 1, unset),
    "a loader's keep: ttlMs": (each, unset) =>
      each.fetch('a', (_, context) => {
        context.keep(unset);
        return 1;
      }),
    'writeThrough.set: ttlMs': (each, unset) =>
      writeThrough(each, async () => {}).set('a', 1, unset),
  }),
  ...unsetting(
    on(() => openCoordinationMachine({ store: store() })),
    {
      'CoordinationMachine.entries: prefix': (machine) => machine.entries(MISSING),
      'CoordinationMachine.watch: prefix': (machine) => machine.watch(() => {}, MISSING),
    },
  ),
  ...unsetting(nothing, {
    'new Cache: ttlMs': (_, unset) => new Cache({ maxEntries: 10, ...unset }),
    'memoize: ttlMs': (_, unset) => memoize(() => 1, { maxEntries: 10, ...unset }),
    'new ClusterCache: ttlMs': (_, unset) => {
      const view = new HashRing({ epoch: 1, nodes: ['a'] });
      return new ClusterCache({ view, transport: transport(), maxEntries: 10, ...unset });
    },
    'table: unique, expires': (_, unset) => table<{ id: number }>({ key: 'id', ...unset }),
    'collection: ttlMs': (_, unset) => collection(unset),
    'encodeCommand of a put: ifVersion, onlyIf, lease': (_, unset) =>
      encodeCommand({ kind: 'put', key: 'k', value: 'v', ...unset }),
    'encodeCommand of a delete: ifVersion, onlyIf': (_, unset) =>
      encodeCommand({ kind: 'delete', key: 'k', ...unset }),
    'encodeCommand of a batch: lease': (_, unset) =>
      encodeCommand({ kind: 'batch', operations: [put], ...unset }),
    'an operation of encodeCommand: condition': (_, unset) =>
      encodeCommand({ kind: 'batch', operations: [{ ...put, ...unset }] }),
    'acquireLock: lease': (_, unset) =>
      acquireLock({ key: 'k', execute: () => Promise.reject(new Error('sent')), ...unset }),
    'Transaction.put: if, fence, ttlMs': async (_, unset) =>
      closedLater(await openTransactions({ store: store() })).run((tx) =>
        Reflect.apply(tx.put, tx, ['k', 'v', unset]),
      ),
    'EventStore.execute: id': async (_, unset) =>
      closedLater(await openEventStore({ store: store() })).execute(counter, 'a', null, unset),
    'Sagas.signal: idempotencyKey': async (_, unset) =>
      closedLater(await openMemorySagas({ sagas: [order] })).signal('a', 'paid', null, unset),
    'Sagas.signalWithStart: idempotencyKey': async (_, unset) => {
      const sagas = closedLater(await openMemorySagas({ sagas: [order] }));
      return sagas.signalWithStart(order, 'a', { name: 'paid', ...unset });
    },
    'Sagas.find: saga, state, tenant': async (_, unset) =>
      closedLater(await openMemorySagas({ sagas: [] })).find(unset),
    'openRaftMember: mayJoin, onExpire': (_, unset) =>
      openRaftMember({ ...group(), ...MACHINE, ...unset }),
    'openRing: mayJoin': (_, unset) => openRing({ ...group(), ...unset }),
    'serveClients: authorize': async (_, unset) =>
      serveClients({
        node: await raftNode(),
        transport: transport(),
        query: (query) => query,
        ...unset,
      }),
    'createRaftKv: namespace': async (_, unset) => {
      const machine = await openCoordinationMachine({ store: store() });
      return createRaftKv({ node: await raftNode(), machine, transport: transport(), ...unset });
    },
    "a client's identity: until": async (_, unset) => {
      const { promise, reject } = Promise.withResolvers<never>();
      await using server = createServer().listen(0, '127.0.0.1');
      await once(server, 'listening');
      await using _listener = await openClientListener({
        self: 'a',
        listen: { server },
        authenticate: () => ({ id: 'ada', ...unset }),
        onHandlerError: reject,
      });
      const nodes = { a: `ws://127.0.0.1:${(server.address() as AddressInfo).port}` };
      await using _client = openClientTransport({
        self: 'ada',
        nodes,
        token: SECRET,
        onProblem() {},
      });
      return await promise;
    },
    'openMultiLeader: installationId': (_, unset) =>
      openMultiLeader({
        cluster: 'shop',
        neighbors: [],
        store: store(),
        transport: transport(),
        ...unset,
      }),
    'openWebSocketTransport: accept, tls': (_, unset) =>
      openWebSocketTransport({ self: 'a', key: Buffer.from(SECRET), ...unset }),
    'listen of openWebSocketTransport: tls': (_, unset) =>
      openWebSocketTransport({
        self: 'a',
        key: Buffer.from(SECRET),
        listen: { port: 0, ...unset },
      }),
    'openCluster: tls': (_, unset) => openCluster({ name: 'shop', directory: 'data', ...unset }),
    'connectCluster: tls': (_, unset) =>
      connectCluster({ members: { a: 'ws://127.0.0.1:1' }, token: SECRET, ...unset }),
    'connectEtcdKv: tls': (_, unset) =>
      connectEtcdKv({ endpoints: ['http://127.0.0.1:1'], prefix: 'shop/', ...unset }),
    "a gateway's listener: tls": (_, unset) => gatewayWith(unset),
    "a gateway's tls: clientCaFile": (_, unset) =>
      gatewayWith({ tls: { certFile: 'cert.pem', keyFile: 'key.pem', ...unset } }),
  }),
};

function gatewayWith(listener: object): Promise<unknown> {
  const gateways = { edge: { listen: '127.0.0.1:0', ...listener } };
  return openGateway({ settings: { gateways, services: {}, routes: {} } });
}
