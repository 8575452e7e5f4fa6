/**
 * Every constructor and opener that shares a store, a tier or a channel under a name, with the call
 * that leaves that name out. `share` creates what two such calls have in common, and returns the call.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Cache } from '@ds/cache';
import { ClusterCache, InvalidationBus } from '@ds/cache/cluster';
import { connectCache, serveCache } from '@ds/cache/processes';
import { RedisTier, TieredCache } from '@ds/cache/redis';
import { openWriteBehind } from '@ds/cache/write-behind';
import { Text } from '@ds/crdt';
import { Rooms } from '@ds/crdt/rooms';
import { replicate } from '@ds/crdt/sync';
import { openEventStore } from '@ds/eventstore';
import { openGateway } from '@ds/gateway';
import { openGossip } from '@ds/gossip';
import { HashRing } from '@ds/hashring';
import { openJournal } from '@ds/journal';
import { connectJournal, serveJournal } from '@ds/journal/remote';
import { openKv, serveKv } from '@ds/kv';
import { connectEtcdKv } from '@ds/kv/etcd';
import { createRemoteKv } from '@ds/kv/internal';
import { openPostgresKv } from '@ds/kv/postgres';
import { openReplicatedObjects } from '@ds/objects';
import { openBully, openPaxos, openPaxosKv } from '@ds/paxos';
import {
  connectRaftGroup,
  openRaftLog,
  openRaftMember,
  openRaftNode,
  RaftClient,
  serveClients,
} from '@ds/raft';
import { openCoordinationMachine } from '@ds/raft/coordination';
import { connectRaftJournal, openRaftJournal } from '@ds/raft/journal';
import { createRaftKv } from '@ds/raft/kv';
import { connectRing, openRing } from '@ds/raft/ring';
import { Quota } from '@ds/ratelimit';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { openPostgresLimiter } from '@ds/ratelimit/postgres';
import { connectLimiter } from '@ds/ratelimit/processes';
import { RedisLimiter } from '@ds/ratelimit/redis';
import { openChain, openLeaderless, openMultiLeader, openSingleLeader } from '@ds/replication';
import { IdempotentCalls, SharedIdempotentCalls } from '@ds/resilience/idempotency';
import { openSagas } from '@ds/saga';
import { openTables, table } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openLsm } from '@ds/storage-lsm';
import { dataset, serveBatch } from '@ds/streams/batch';
import type { Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { openTabTransport } from '@ds/transport/tabs';
import { openThreadTransport, ThreadRelay } from '@ds/transport/threads';
import { openTransactions } from '@ds/txn';
import { onTestFinished } from 'vitest';

export interface Entrance {
  /** The file below `packages` that declares its default. */
  readonly declaredIn?: string;
  /** The error with which the first or the second call is refused. */
  readonly refusal: RegExp;
  /** Which call that is. */
  readonly refuses: 'first' | 'second';
  /** Whether the table also shows that a call succeeds once the first has been closed. */
  readonly reopens?: boolean;
  share(): (() => unknown) | Promise<() => unknown>;
}

export function closedLater<T>(handle: T): T {
  onTestFinished(async () => void (await Object(handle).close?.()));
  return handle;
}

const members = ['a'];
const view = new HashRing({ epoch: 1, nodes: members });
const rate = { limit: 1, per: 'day' } as const;
const onProblem = (): void => {};
const unused = (): never => {
  throw new Error('the call was not refused');
};
/** Refusals come before any use of these. */
const pool = { connect: unused };
const redis = { duplicate: unused, call: unused, evalsha: unused, eval: unused };
const GATEWAY_SETTINGS = {
  gateways: { edge: { listen: '127.0.0.1:0' } },
  services: {},
  routes: {},
};

const store = () => new MemoryStore();
const disk = () => ({ fileSystem: new MemoryFileSystem(), directory: 'data' });
const kv = () => openKv({ store: store() });
const cache = () => new Cache<string, number>({ maxEntries: 1 });
const newTransport = () => closedLater(new MemoryNetwork().join('a'));
const replica = () => ({ cluster: 'shop', store: store() });
const founder = { members, bootstrap: true };
const group = () => ({ ...founder, ...disk(), segmentBytes: 2 ** 16 });

async function raftNode(transport: Transport) {
  const identity = { self: 'a', clusterId: 'shop' };
  const log = closedLater(await openRaftLog({ ...identity, ...disk(), segmentBytes: 2 ** 16 }));
  const machine = await openCoordinationMachine({ store: store() });
  const node = await openRaftNode({ ...identity, ...founder, transport, log, machine });
  return { node: closedLater(node), machine };
}

/** An entrance that has no default for `option`. */
function requires(option: string, open: () => unknown): Entrance {
  const refusal = new RegExp(`\\b${option} must be|needs the option ${option}`);
  return { refuses: 'first', refusal, share: () => open };
}

/** An entrance whose default name is that of a channel, which a transport opens only once. */
function onChannel(declaredIn: string, open: (transport: Transport) => unknown): Entrance {
  const share = () => {
    const transport = newTransport();
    return () => open(transport);
  };
  const refusal = /(open already|already open) on this transport|are served already/;
  return { declaredIn, refuses: 'second', refusal, share };
}

/** An entrance that refuses a second user of what `create` returns. */
function exclusive<Shared>(
  declaredIn: string,
  refusal: RegExp,
  create: () => Shared,
  open: (shared: Shared) => unknown,
): Entrance {
  const share = () => {
    const shared = create();
    return () => open(shared);
  };
  return { declaredIn, refuses: 'second', refusal, share };
}

/** An entrance that takes no name, and has the same keys in every store. */
function onePerStore(refusal: RegExp, open: (store: MemoryStore) => unknown): Entrance {
  return { ...exclusive('', refusal, store, open), reopens: true };
}

/** Lets a row leave out an option that the types require. */
const without = (options: object) => options as never;

export const ENTRANCES: Readonly<Record<string, Entrance>> = {
  serveCache: requires('name', () => serveCache(without({ maxEntries: 1 }))),
  connectCache: requires('name', () => connectCache(without({ maxEntries: 1 }))),
  RedisTier: requires('prefix', () => new RedisTier(without({ redis }))),
  IdempotentCalls: requires('prefix', () => new IdempotentCalls(without({ store: store() }))),
  SharedIdempotentCalls: requires(
    'prefix',
    () => new SharedIdempotentCalls(without({ store: { get: unused, compareAndSet: unused } })),
  ),
  connectEtcdKv: requires('prefix', async () => {
    const server = closedLater(createServer((_, response) => response.destroy()));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    return connectEtcdKv(without({ endpoints: [`http://127.0.0.1:${port}`] }));
  }),
  openPostgresKv: requires('schema', () => openPostgresKv(without({ pool }))),
  openTabTransport: requires('network', () => openTabTransport(without({ self: 'a' }))),
  openGateway: requires('lock', () =>
    openGateway({ settings: GATEWAY_SETTINGS, election: { lead: unused } }),
  ),
  RedisLimiter: requires('name', () => new RedisLimiter(without({ ...rate, client: redis }))),
  connectLimiter: requires('name', () => connectLimiter(without(rate))),
  openPostgresLimiter: {
    ...requires('name', () => openPostgresLimiter(without({ ...rate, pool }))),
    declaredIn: 'ratelimit/src/postgres/open-postgres-limiter.ts',
  },
  DistributedLimiter: requires(
    'name',
    () => new DistributedLimiter(without({ ...rate, view, transport: newTransport() })),
  ),

  TieredCache: exclusive(
    '',
    /the tier belongs to another cache/,
    () => new RedisTier({ redis, prefix: 'users' }),
    (tier) => new TieredCache({ maxEntries: 1, tier }),
  ),
  openWriteBehind: exclusive('cache/src/write-behind.ts', /is open already/, store, (store) =>
    openWriteBehind({ cache: cache(), store, write: async () => {} }),
  ),
  openTables: exclusive(
    '',
    /has open tables already/,
    () => openLsm('data', { fileSystem: new MemoryFileSystem() }),
    async (store) =>
      openTables(await store, { tables: { users: table<{ id: 1 }>({ key: 'id' }) } }),
  ),
  Quota: exclusive(
    'ratelimit/src/quota.ts',
    /is open in this store already/,
    store,
    (store) => new Quota({ ...rate, store }),
  ),
  'openThreadTransport, and openProcessTransport with the same relay code': exclusive(
    'transport/src/local/local-transport.ts',
    /is on the network 'default' already/,
    () => closedLater(new ThreadRelay()),
    (relay) => openThreadTransport({ self: 'a', port: relay.createPort() }),
  ),

  openKv: onePerStore(/in use by another Kv/, (store) => openKv({ store })),
  openJournal: onePerStore(/already has a journal open/, (store) => openJournal({ store })),
  openSagas: onePerStore(/already has a journal open/, (store) => openSagas({ store, sagas: [] })),
  openEventStore: onePerStore(/already has an event store/, (store) => openEventStore({ store })),
  openTransactions: onePerStore(/already has open transactions/, (store) =>
    openTransactions({ store }),
  ),
  Rooms: onePerStore(
    /already has a room server/,
    (store) => new Rooms({ store, transport: newTransport(), access: () => 'write' }),
  ),

  ClusterCache: onChannel(
    'cache/src/cluster/options.ts',
    (transport) => new ClusterCache({ transport, view, maxEntries: 1 }),
  ),
  InvalidationBus: onChannel(
    'cache/src/cluster/invalidation-bus.ts',
    (transport) => new InvalidationBus({ transport, cache: cache() }),
  ),
  replicate: onChannel('crdt/src/sync/replicate.ts', (transport) =>
    replicate(new Text({ replica: 'a' }), transport),
  ),
  openGossip: onChannel('gossip/src/options.ts', (transport) =>
    openGossip({ transport, cluster: 'shop' }),
  ),
  serveJournal: onChannel('journal/src/remote/serve-journal.ts', async (transport) =>
    serveJournal({ transport, journal: closedLater(await openJournal({ store: store() })) }),
  ),
  connectJournal: onChannel('journal/src/remote/connect-journal.ts', (transport) =>
    connectJournal({ transport, to: 'b' }),
  ),
  serveKv: onChannel('kv/src/remote/options.ts', async (transport) =>
    serveKv(await kv(), { transport }),
  ),
  'connectKv, through createRemoteKv': onChannel('kv/src/remote/options.ts', async (transport) =>
    createRemoteKv({ transport, servers: ['b'], guarantees: (await kv()).guarantees }),
  ),
  openReplicatedObjects: onChannel('objects/src/replicated/options.ts', async (transport) =>
    openReplicatedObjects({ transport, ...disk(), kv: await kv(), view, replicas: 1 }),
  ),
  openBully: onChannel('paxos/src/options.ts', (transport) => openBully({ transport, members })),
  openPaxos: onChannel('paxos/src/options.ts', (transport) =>
    openPaxos({ transport, ...founder, store: store() }),
  ),
  openPaxosKv: onChannel('paxos/src/options.ts', (transport) =>
    openPaxosKv({ transport, ...founder, store: store() }),
  ),
  openRaftNode: onChannel('raft/src/interfaces/node.ts', raftNode),
  RaftClient: onChannel(
    'raft/src/clients/client.ts',
    (transport) => new RaftClient({ transport, servers: members }),
  ),
  serveClients: onChannel('raft/src/clients/serve-clients.ts', async (transport) => {
    const { node } = await raftNode(newTransport());
    return serveClients({ transport, node, query: (bytes) => bytes });
  }),
  createRaftKv: onChannel('raft/src/kv/raft-kv.ts', async (transport) =>
    createRaftKv({ transport, ...(await raftNode(newTransport())) }),
  ),
  openRaftMember: onChannel('raft/src/member/api/member.ts', (transport) =>
    openRaftMember({ transport, ...group(), initial: {}, execute: () => null }),
  ),
  connectRaftGroup: onChannel('raft/src/member/api/connect-group.ts', (transport) =>
    connectRaftGroup({ transport, members: ['b'] }),
  ),
  openRing: onChannel('raft/src/ring/open-ring.ts', (transport) =>
    openRing({ transport, ...group() }),
  ),
  connectRing: {
    ...onChannel('raft/src/ring/connect-ring.ts', unused),
    async share() {
      const network = new MemoryNetwork();
      closedLater(await openRing({ transport: closedLater(network.join('a')), ...group() }));
      const transport = closedLater(network.join('web'));
      return () => connectRing({ transport, members });
    },
  },
  openRaftJournal: onChannel('raft/src/journal/raft-journal.ts', (transport) =>
    openRaftJournal({ transport, ...group(), openStore: async () => store() }),
  ),
  connectRaftJournal: onChannel('raft/src/journal/raft-journal.ts', (transport) =>
    connectRaftJournal({ transport, members: ['b'], onProblem }),
  ),
  openChain: onChannel('replication/src/chain/options.ts', async (transport) =>
    openChain({ transport, ...replica(), authority: await kv(), nodes: members }),
  ),
  openLeaderless: onChannel('replication/src/leaderless/options.ts', (transport) =>
    openLeaderless({
      transport,
      ...replica(),
      view: { epoch: 1, nodes: members },
      replicas: 1,
      bootstrap: true,
    }),
  ),
  openMultiLeader: onChannel('replication/src/multi-leader/options.ts', (transport) =>
    openMultiLeader({ transport, ...replica(), neighbors: [] }),
  ),
  openSingleLeader: onChannel('replication/src/single-leader/api.ts', (transport) =>
    openSingleLeader({ transport, ...replica(), bootstrap: true, replicas: members, leader: 'a' }),
  ),
  serveBatch: onChannel('streams/src/batch/worker-options.ts', (transport) =>
    serveBatch({ transport, job: dataset('rows'), scratch: store() }),
  ),
};
