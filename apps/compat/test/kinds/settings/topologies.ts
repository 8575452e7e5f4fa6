/** The settings of replicated and sharded stores. */
import { collection, openCollections } from '@ds/cluster';
import { openSimulatedMember } from '@ds/cluster/sim';
import { openKv } from '@ds/kv';
import { openPaxosKv } from '@ds/paxos';
import { openRaftMember } from '@ds/raft';
import { createRaftGroups } from '@ds/raft/kv';
import { openRaftStore } from '@ds/raft-store';
import { openChain, openLeaderless, openMultiLeader, openSingleLeader } from '@ds/replication';
import { openIndexed, openSharded } from '@ds/shard';
import { table } from '@ds/storage';
import { openBtreeStore } from '@ds/storage-btree';
import { openTransactions } from '@ds/txn';
import type { Host } from './deploys.ts';
import { type Entrance, type Entrances, kvProgram } from './entrance.ts';

const members = ['a'];
const CREATED_OTHERWISE = /was created (as|by) /;
const OTHER_DATA = /the engine holds data of/;
const OTHER_DEFINITION = /exists with another definition/;
const USER = { id: 7, email: 'ada@example.com', team: 'core' };
const BY_CITY = { byCity: { fields: 'city' } };

const kvOf = async ({ own, store, ports }: Host, name?: string) =>
  own(await openKv({ store: store(name), ...ports }));

const replicaOf = ({ join, store, ports }: Host) => ({
  ...ports,
  transport: join('a'),
  store: store(),
  cluster: 'shop',
});

/** Finds a record by what `keys` makes of its value. */
function builtIndex(scope: 'local' | 'global'): Entrance {
  const OTHER_ENTRIES = /are not those that its function gives/;
  const asText = (value: Uint8Array) => [Buffer.from(value).toString()];
  const rejecting = () => [undefined];
  return {
    covers: [],
    stored: 1,
    kept: [{ keys: () => ['paid'] }],
    refused: [
      [{ keys: () => ['PAID'] }, OTHER_ENTRIES],
      [{ keys: () => ['paid', 'PAID'] }, OTHER_ENTRIES],
      ...(scope === 'local' ? [[{ keys: rejecting }, OTHER_ENTRIES] as const] : []),
    ],
    async open(host, changed) {
      const store = scope === 'global' ? await kvOf(host, 'entries') : undefined;
      const indexes = { byState: { scope, store, keys: asText, ...changed } };
      const kv = host.own(await openIndexed(await kvOf(host), { ...host.ports, indexes }));
      const index = kv.index('byState');
      return {
        write: () => kv.put('user/ada', 'paid').then(() => index.build()),
        read: async () => (await index.query({ eq: 'paid' })).entries.length,
      };
    },
  };
}

export function clusterOf({
  server,
  disk: { fileSystem },
  ports,
}: Host): ReturnType<typeof openSimulatedMember> {
  return server('a', (transport) =>
    openSimulatedMember(
      { self: 'a', transport, fileSystem, ...ports },
      { members, bootstrap: true },
    ),
  );
}

function sharded(first: object): Entrance['open'] {
  return async (host, changed) => {
    const shards = { a: await kvOf(host, 'a'), b: await kvOf(host, 'b') };
    const options = { ...host.ports, name: 'shop', map: shards.a, shards, ...first, ...changed };
    return kvProgram(host.own(await openSharded(options)));
  };
}

export const TOPOLOGIES: Entrances = {
  'store sharded by range': {
    covers: ['openSharded'],
    stored: 'paid',
    kept: [{ splitAt: ['z'] }],
    refused: [
      [{ by: 'hash', splitAt: undefined }, CREATED_OTHERWISE],
      [{ name: 'store' }, /is already shard/],
    ],
    open: sharded({ splitAt: ['m'] }),
  },
  'store sharded by hash': {
    covers: [],
    stored: 'paid',
    refused: [
      [{ slots: 7 }, CREATED_OTHERWISE],
      [{ by: 'range' }, CREATED_OTHERWISE],
      [{ partitionKey: (key: Uint8Array) => key.subarray(0, 4) }, CREATED_OTHERWISE],
    ],
    open: sharded({ by: 'hash' }),
  },
  'indexed store': {
    covers: ['openIndexed'],
    stored: 'paid',
    kept: [{ indexes: { all: { keys: () => [1] } } }],
    refused: [[{ name: 'other' }, /is already shard/]],
    open: async (host, changed) =>
      kvProgram(
        host.own(await openIndexed(await kvOf(host), { ...host.ports, indexes: {}, ...changed })),
      ),
  },
  'store with a partition key': {
    covers: [],
    stored: 'paid',
    kept: [{ partitionKey: () => 'user' }],
    refused: [[{ partitionKey: (key: Uint8Array) => key.subarray(0, 5) }, /would not find/]],
    open: sharded({ by: 'hash', partitionKey: (key: Uint8Array) => key.subarray(0, 4) }),
  },
  'local index': builtIndex('local'),
  'global index': builtIndex('global'),
  'transactions across shards': {
    covers: ['openTransactions'],
    stored: 7,
    kept: [{ maxBytes: 4_096 }],
    async open(host, changed) {
      const options = { ...host.ports, kv: await kvOf(host), encoding: 'json' } as const;
      const db = host.own(await openTransactions({ ...options, ...changed }));
      return {
        write: () => db.run((tx) => tx.put('ada', 7)),
        read: () => db.run((tx) => tx.get('ada')),
      };
    },
  },

  'single leader': {
    covers: ['openSingleLeader'],
    stored: 'paid',
    kept: [{ name: 'other' }, { maxLogBytes: 65_536 }],
    refused: [
      [{ cluster: 'other' }, OTHER_DATA],
      [{ mode: 'asynchronous' }, /was written in the mode/],
    ],
    async open(host, changed) {
      const options = { ...replicaOf(host), bootstrap: true, replicas: members, leader: 'a' };
      return kvProgram(host.own(await openSingleLeader({ ...options, ...changed })));
    },
  },
  'multi-leader': {
    covers: ['openMultiLeader'],
    stored: 'paid',
    kept: [{ name: 'other' }, { installationId: 'production' }, { maxSiblings: 2 }],
    refused: [
      [{ cluster: 'other' }, OTHER_DATA],
      [{ conflicts: 'last-wins' }, OTHER_DATA],
    ],
    open: async (host, changed) =>
      kvProgram(host.own(await openMultiLeader({ ...replicaOf(host), neighbors: [], ...changed }))),
  },
  leaderless: {
    covers: ['openLeaderless'],
    stored: 'paid',
    kept: [{ name: 'other' }, { maxSiblings: 2 }],
    refused: [
      [{ cluster: 'other' }, OTHER_DATA],
      [{ replicas: 3, minReplicas: 1 }, OTHER_DATA],
      [{ conflicts: 'last-wins' }, OTHER_DATA],
    ],
    async open(host, changed) {
      const view = { epoch: 1, nodes: members };
      const options = { ...replicaOf(host), bootstrap: true, view, replicas: 1 };
      return kvProgram(host.own(await openLeaderless({ ...options, ...changed })));
    },
  },
  chain: {
    covers: ['openChain'],
    stored: 'paid',
    kept: [{ name: 'other' }, { leaseMs: 500 }],
    refused: [
      [{ viewKey: 'other' }, /holds nothing under other/],
      [{ cluster: 'other' }, OTHER_DATA],
    ],
    async open(host, changed) {
      const authority = await kvOf(host, 'authority');
      const options = { ...replicaOf(host), authority, nodes: members };
      return kvProgram(host.own(await openChain({ ...options, ...changed })));
    },
  },
  Paxos: {
    covers: ['openPaxosKv', 'openPaxos'],
    stored: 'paid',
    kept: [{ name: 'other' }],
    refused: [[{ members: ['a', 'b', 'c'] }, /the engine belongs to/]],
    async open({ own, join, store, ports }, changed) {
      const options = { ...ports, transport: join('a'), store: store(), members, bootstrap: true };
      return kvProgram(own(await openPaxosKv({ ...options, ...changed })));
    },
  },

  'Raft member': {
    covers: ['openRaftMember', 'openRaftLog', 'openRaftNode', 'openReplica'],
    stored: 7,
    kept: [{ segmentBytes: 2 ** 17 }, { initial: { sum: 100 } }],
    refused: [
      [{ clusterId: 'other' }, /of cluster 'raft'/],
      [{ name: 'other' }, /of cluster 'raft'/],
    ],
    async open({ own, join, disk, ports }, changed) {
      const member = own(
        await openRaftMember({
          ...ports,
          ...disk,
          transport: join('a'),
          members,
          bootstrap: true,
          segmentBytes: 2 ** 16,
          initial: { sum: 0 },
          execute: (state: { sum: number }, by: number) => (state.sum += by),
          ...changed,
        }),
      );
      return { write: () => member.propose(7), read: () => member.propose(0) };
    },
  },
  'tables of a Raft member': {
    covers: ['openRaftMember'],
    stored: [USER],
    kept: [{ unique: ['team'], indexes: [] }, { indexes: ['team', 'email'] }, { expires: 'until' }],
    refused: [[{ key: 'email' }, /a key cannot change/]],
    async open({ own, join, disk, ports }, changed) {
      const member = own(
        await openRaftMember({
          ...{ ...ports, ...disk, transport: join('a'), members, bootstrap: true },
          segmentBytes: 2 ** 16,
          openStore: openBtreeStore,
          tables: { users: table<typeof USER>({ key: 'id', indexes: ['team'], ...changed }) },
          commands: { join: (db) => db.users.put(USER) },
          queries: { team: (db) => db.users.find({ team: USER.team }) },
        }),
      );
      return { write: () => member.propose(['join']), read: () => member.query(['team']) };
    },
  },
  'Raft store': {
    covers: ['openRaftStore'],
    stored: 'paid',
    refused: [
      [{ shards: 1 }, CREATED_OTHERWISE],
      [{ shards: 3 }, CREATED_OTHERWISE],
      [{ partitionDelimiter: '/' }, CREATED_OTHERWISE],
      [{ indexes: BY_CITY }, CREATED_OTHERWISE],
      [{ changes: { retentionMs: 60_000 } }, CREATED_OTHERWISE],
    ],
    async open({ own, join, disk, ports }, changed) {
      const shared = { ...ports, transport: join('a'), bootstrap: true };
      const storage = { ...disk, openStore: openBtreeStore, segmentBytes: 2 ** 16 };
      const groups = own(createRaftGroups({ ...shared, ...storage, clusterId: 'shop' }));
      const options = { ...shared, name: 'users', members, groups, shards: 2 };
      return kvProgram(own(await openRaftStore({ ...options, ...changed })));
    },
  },

  'store of a cluster': {
    covers: ['openCluster', 'openSimulatedMember'],
    stored: 'paid',
    refused: [
      [{ topology: 'leaderless' }, OTHER_DEFINITION],
      [{ shards: 2 }, OTHER_DEFINITION],
      [{ partitionDelimiter: '/' }, OTHER_DEFINITION],
      [{ indexes: BY_CITY }, OTHER_DEFINITION],
    ],
    async open(host, changed) {
      const cluster = await clusterOf(host);
      return kvProgram(await cluster.store('shop', { topology: 'raft', replicas: 1, ...changed }));
    },
  },
  collection: {
    covers: ['openCollections'],
    stored: 'ada',
    kept: [{ ttlMs: 1 }],
    refused: [[{ prefix: 'people/' }, OTHER_DEFINITION]],
    async open(host, changed) {
      const users = collection<{ email: string }>(changed).index('byEmail', 'email', {
        unique: true,
      });
      const shop = await openCollections(await clusterOf(host), 'shop', { users });
      return {
        write: () => shop.users.put('ada', { email: 'ada@example.com' }),
        read: async () => (await shop.users.find('byEmail', 'ada@example.com'))?.id,
      };
    },
  },
};
