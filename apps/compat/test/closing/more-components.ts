/** What the sweep of short lives leaves out: components that store nothing, and groups of several nodes. */
import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { AddressInfo } from 'node:net';
import { openBroker } from '@ds/broker';
import { Cache } from '@ds/cache';
import { ClusterCache, InvalidationBus } from '@ds/cache/cluster';
import { sleep } from '@ds/clock';
import * as services from '@ds/cluster/services';
import { openSimulatedMember } from '@ds/cluster/sim';
import { Text } from '@ds/crdt';
import { counter } from '@ds/crdt/document';
import { Rooms } from '@ds/crdt/rooms';
import { replicate } from '@ds/crdt/sync';
import { aggregate, openEventStore } from '@ds/eventstore';
import { openGateway } from '@ds/gateway';
import { HashRing } from '@ds/hashring';
import { openJournal } from '@ds/journal';
import { applyJournal, openReplicatedJournal } from '@ds/journal/machine';
import { connectJournal, serveJournal } from '@ds/journal/remote';
import { connectKv, openKv, serveKv } from '@ds/kv';
import { openReplicatedObjects } from '@ds/objects';
import { connectRaftGroup, openRaftMember } from '@ds/raft';
import { openRing } from '@ds/raft/ring';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { openSagas, saga } from '@ds/saga';
import { openBtreeStore } from '@ds/storage-btree';
import { openTransactions } from '@ds/txn';
// @boundaries-ignore no other test of this app needs the package
import { openGossip } from '../../../../packages/gossip/src/index.ts';
// @boundaries-ignore no other test of this app needs the package
import { openBully } from '../../../../packages/paxos/src/index.ts';
import type { Component, Host } from '../short-lives/lives.ts';

const members = ['a', 'b', 'c'];
const view = new HashRing({ epoch: 1, nodes: members });
const job = saga('job', (context) => context.step('send', { run: () => 'sent' }));
const counting = {
  initial: { count: 0 },
  execute: (state: { count: number }, by: number) => (state.count += by),
};
const onProblem = (): void => {};

const portsOf = ({ join, clock, random }: Host, id: string) => ({
  transport: join(id),
  clock,
  random,
});

const diskOf = ({ disk }: Host, id: string) => ({ ...disk, directory: `${disk.directory}/${id}` });

const raftOf = (host: Host, id: string) => ({
  ...portsOf(host, id),
  ...diskOf(host, id),
  members,
  bootstrap: true,
  segmentBytes: 2 ** 16,
  onProblem,
});

/** Opens a part on each of three nodes, and returns that of the first. */
async function trioOf<Part extends { close(): unknown }>(
  { own }: Host,
  open: (id: string) => Part | Promise<Part>,
): Promise<Part> {
  return (await Promise.all(members.map(async (id) => own(await open(id)))))[0]!;
}

async function remoteJournalOf(host: Host) {
  const { own, store, clock } = host;
  const journal = own(await openJournal({ store: await store(), clock }));
  own(serveJournal({ ...portsOf(host, 'journal'), journal }));
  return own(connectJournal({ ...portsOf(host, 'reader'), to: 'journal' }));
}

async function remoteKvOf(host: Host) {
  const { own, store, clock, random } = host;
  own(serveKv(own(await openKv({ store: await store(), clock, random })), portsOf(host, 'kv')));
  return own(await connectKv({ ...portsOf(host, 'user'), servers: ['kv'] }));
}

async function memberOf(host: Host) {
  const node = { ...portsOf(host, 'a'), self: 'a', fileSystem: host.disk.fileSystem };
  return host.own(await openSimulatedMember(node, { members: ['a'], bootstrap: true }));
}

export const MORE_COMPONENTS: Readonly<Record<string, Component>> = {
  'Raft group with a client': {
    async open(host) {
      await trioOf(host, (id) => openRaftMember({ ...raftOf(host, id), ...counting }));
      const client = host.own(connectRaftGroup({ ...portsOf(host, 'client'), members, onProblem }));
      return () => client.propose(1);
    },
  },
  ring: {
    async open(host) {
      const ring = await trioOf(host, (id) => openRing(raftOf(host, id)));
      return async () => {
        while (ring.view() === undefined) await sleep(host.clock, 50);
      };
    },
  },
  'replicated journal': {
    async open(host) {
      const { own, clock } = host;
      const state = { openStore: openBtreeStore, apply: applyJournal, applyVersion: '1' };
      const { machine, propose, readIndex } = own(
        await openRaftMember({ ...raftOf(host, 'a'), ...state, members: ['a'], encoding: 'raw' }),
      );
      const journal = own(openReplicatedJournal({ machine, propose, readIndex, clock }));
      return () => journal.append([{ stream: 'log', records: [{ type: 'ran', data: 1 }] }]);
    },
  },
  gossip: {
    async open(host) {
      await trioOf(host, (id) => openGossip({ ...portsOf(host, id), cluster: 'shop' }));
      return () => sleep(host.clock, 1_000);
    },
  },
  'bully election': {
    async open(host) {
      const { join, clock } = host;
      await trioOf(host, (id) => openBully({ transport: join(id), clock, members }));
      return () => sleep(clock, 1_000);
    },
  },
  'CRDT replicator': {
    async open({ own, join, clock }) {
      const texts = members.map((replica) => new Text({ replica }));
      for (const [at, text] of texts.entries()) own(replicate(text, join(members[at]!), { clock }));
      return async () => {
        texts[0]!.insert(0, 'word');
        while (texts[1]!.length === 0) await sleep(clock, 50);
      };
    },
  },

  'cluster cache': {
    async open(host) {
      const options = { view, onProblem, maxEntries: 10 };
      const cache = await trioOf(
        host,
        (id) => new ClusterCache<number>({ ...portsOf(host, id), ...options }),
      );
      return () => Promise.all(members.map((key) => cache.fetch(key, () => 1)));
    },
  },
  'invalidation bus': {
    async open(host) {
      const { clock } = host;
      const bus = await trioOf(host, (id) => {
        const cache = new Cache<string, number>({ clock, maxEntries: 10 });
        return new InvalidationBus({ ...portsOf(host, id), cache });
      });
      return () => bus.delete('key');
    },
  },
  'distributed limiter': {
    async open(host) {
      const options = { view, onProblem, limit: 100, per: 'hour' } as const;
      const limiter = await trioOf(
        host,
        (id) => new DistributedLimiter({ name: 'api', ...portsOf(host, id), ...options }),
      );
      return () => Promise.all(members.map((key) => limiter.decide(key)));
    },
  },

  'objects on three nodes': {
    periodMs: 3_600_000,
    async open(host) {
      const { own, store, clock, random } = host;
      const kv = own(await openKv({ store: await store(), clock, random }));
      const bucket = await trioOf(host, (id) =>
        openReplicatedObjects({ ...portsOf(host, id), ...diskOf(host, id), kv, view }),
      );
      return () => bucket.put('report', new Uint8Array(100_000));
    },
  },
  'transactions on a remote Kv': {
    async open(host) {
      const { own, clock, random } = host;
      const kv = await remoteKvOf(host);
      const db = own(await openTransactions({ kv, encoding: 'json', clock, random }));
      return (run) => db.run((tx) => Promise.all([tx.put('a', run), tx.put('b', run)]));
    },
  },
  'rooms in a remote journal': {
    periodMs: 60_000,
    async open(host) {
      const journal = await remoteJournalOf(host);
      const rooms = host.own(
        new Rooms({ ...portsOf(host, 'rooms'), journal, access: () => 'write' }),
      );
      return () => rooms.change('room', { count: counter() }, ({ count }) => count.add(1));
    },
  },
  'queue in a remote journal': {
    async open(host) {
      const { own, clock, random } = host;
      const broker = own(await openBroker({ journal: await remoteJournalOf(host), clock, random }));
      const queue = await broker.queue('jobs');
      queue.work(() => {});
      return async (run) => {
        await queue.add(run);
        await sleep(clock, 500);
      };
    },
  },
  'event store in a remote journal': {
    async open(host) {
      const { own, store, clock } = host;
      const account = aggregate('account', {
        initialState: 0,
        decide: (amount: number) => ({ type: 'paid', amount }),
        evolve: (sum, { amount }) => sum + amount,
      });
      const journal = await remoteJournalOf(host);
      const events = own(await openEventStore({ store: await store('models'), journal, clock }));
      return () => events.execute(account, 'ada', 1);
    },
  },
  'saga that sleeps': {
    async open({ own, store, clock, random }) {
      const reminder = saga('reminder', (context) => context.sleep(86_400_000));
      const sagas = own(
        await openSagas({ store: await store(), sagas: [reminder], clock, random }),
      );
      return (run) => sagas.start(reminder, `reminder-${run}`);
    },
  },

  'cluster with stores': {
    async open(host) {
      const member = await memberOf(host);
      const topologies = ['raft', 'single-leader', 'multi-leader', 'leaderless', 'chain'] as const;
      const stores = await Promise.all(
        topologies.map((topology) => member.store(topology, { topology, replicas: 1 })),
      );
      return (run) =>
        Promise.all(
          stores.map(async (store) => {
            await store.put(`${run}`, 'value');
            await store.delete(`${run}`);
          }),
        );
    },
  },
  'cluster with services': {
    async open(host) {
      const member = await memberOf(host);
      const sagas = await services.openSagas(member, [job]);
      const queue = await services.openQueue(member, 'jobs');
      const cache = await services.openCache(member, 'users', { ttlMs: 60_000 });
      const limiter = await services.openRateLimiter(member, 'logins', { limit: 5, per: 'minute' });
      return async (run) => {
        await (await sagas.start(job, `job-${run}`)).result();
        await Promise.all([queue.add(run), cache.fetch('ada', () => run), limiter.decide('ada')]);
      };
    },
  },

  gateway: {
    async open({ own }) {
      const backend = createServer((_, response) => response.end());
      own({ close: () => backend.close() });
      await once(backend.listen(0, '127.0.0.1'), 'listening');
      const { port } = backend.address() as AddressInfo;
      const settings = {
        gateways: { edge: { listen: '127.0.0.1:0' } },
        services: { shop: [`http://127.0.0.1:${port}`] },
        routes: { '/': { service: 'shop', public: true } },
      };
      const { url } = own(await openGateway({ settings, onProblem }));
      return async () => {
        const [response] = await once(get(url, { agent: false }), 'response');
        await once(response.resume(), 'end');
      };
    },
  },
};
