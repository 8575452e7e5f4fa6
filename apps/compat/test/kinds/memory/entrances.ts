/** Whatever can pile up: work that waits, data at rest, and clients that have come and gone. */
import { openBroker } from '@ds/broker';
import { Cache } from '@ds/cache';
import { ClusterCache, InvalidationBus } from '@ds/cache/cluster';
import { sleep } from '@ds/clock';
import { Text } from '@ds/crdt';
import { counter, Document } from '@ds/crdt/document';
import { openOtDocument, serveOt } from '@ds/crdt/ot';
import { joinRoom, Rooms } from '@ds/crdt/rooms';
import { replicate } from '@ds/crdt/sync';
import { aggregate, openEventStore, projection } from '@ds/eventstore';
import { HashRing } from '@ds/hashring';
import { openJournal } from '@ds/journal';
import { connectJournal, serveJournal } from '@ds/journal/remote';
import { connectKv, openKv, serveKv } from '@ds/kv';
import { DistributedLimiter, serveLimiters } from '@ds/ratelimit/distributed';
import { openMultiLeader } from '@ds/replication';
import { IdempotentCalls } from '@ds/resilience/idempotency';
import { openSagas, saga, throttle } from '@ds/saga';
import { openJob, Pipeline } from '@ds/streams';
import { Requests, type Transport } from '@ds/transport';
import { openTransactions } from '@ds/txn';
import type { ManualHost } from '../manual-host.ts';

export interface Entrance {
  /** The openers and servers of the API reference that the row stands for. */
  readonly covers?: readonly string[];
  /** The size of a backlog that already fills the component's bounded read-ahead. */
  readonly readAhead?: number;
  /** Opens the component, and returns the call that adds one item or visitor. */
  open(host: ManualHost): Promise<(id: string) => unknown>;
}

const DAY_MS = 86_400_000;
const same = (plain: unknown): unknown => plain;
const onProblem = (): void => {};
const never = (): Promise<never> => new Promise(() => {});
const portsOf = ({ clock, random }: ManualHost) => ({ clock, random });

const journalOf = async ({ own, store, clock }: ManualHost) =>
  own(await openJournal({ store: await store(), clock }));

const kvOf = async (host: ManualHost) =>
  host.own(await openKv({ store: await host.store(), ...portsOf(host) }));

const brokerOf = async (host: ManualHost) =>
  host.own(await openBroker({ journal: await journalOf(host), ...portsOf(host) }));

/** A client that connects, works and leaves. */
function visitor(host: ManualHost, work: (transport: Transport, id: string) => Promise<unknown>) {
  return async (id: string): Promise<void> => {
    const transport = host.visit(id);
    await work(transport, id);
    await transport.close();
  };
}

function sagas(definition: Parameters<typeof openSagas>[0]['sagas'][number]): Entrance {
  return {
    async open(host) {
      const store = await host.store();
      const runner = host.own(await openSagas({ store, ...portsOf(host), sagas: [definition] }));
      return (id) => runner.start(definition, id);
    },
  };
}

const schema = { count: counter() };
const account = aggregate('account', {
  initialState: 0,
  decide: (amount: number) => ({ type: 'paid', amount }),
  evolve: (sum, { amount }) => sum + amount,
});
const balances = projection('balances', {
  of: account,
  initialValue: 0,
  project: (model, { amount }, { id }) => model.update(id, (sum) => sum + amount),
});

function rooms(backend: 'store' | 'journal', roomOf: (id: string) => string): Entrance {
  return {
    async open(host) {
      const stored =
        backend === 'store' ? { store: await host.store() } : { journal: await journalOf(host) };
      const transport = host.join('server');
      host.own(new Rooms({ ...stored, ...portsOf(host), transport, access: () => 'write' }));
      return visitor(host, async (transport, id) => {
        const document = new Document({ schema, replica: id.slice(-20) });
        const name = roomOf(id);
        const room = joinRoom(document, { ...portsOf(host), name, transport, presence: { id } });
        if (name === id) document.change(({ count }) => count.add(1));
        do await sleep(host.clock, 100);
        while (!room.status.isSaved);
        room.close();
      });
    },
  };
}

/**
 * What piles up in a store. Three backlogs have no row, because each costs a worker memory, as the manual
 * says: the jobs of a queue, the sagas behind a concurrency limit, and those in a journal without `with`.
 */
export const BACKLOGS: Readonly<Record<string, Entrance>> = {
  'jobs, for a producer': {
    covers: ['openBroker'],
    async open(host) {
      const queue = await (await brokerOf(host)).queue('jobs');
      return (id) => queue.add(id);
    },
  },
  'completed jobs': {
    covers: ['openBroker'],
    async open(host) {
      const queue = await (await brokerOf(host)).queue('jobs', { retentionMs: DAY_MS });
      queue.work(() => {}, { concurrency: 50 });
      return (id) => queue.add(id, { key: id });
    },
  },
  'messages behind a stuck consumer': {
    readAhead: 3_000,
    covers: ['openBroker'],
    async open(host) {
      const topic = await (await brokerOf(host)).topic('events', { partitions: 1 });
      const stop = new AbortController();
      topic.consume('group', never, { signal: stop.signal, onError: onProblem });
      host.own({ close: () => stop.abort() });
      return (value) => topic.publish({ key: value, value });
    },
  },
  'sleeping sagas': {
    covers: ['openSagas'],
    ...sagas(saga('job', (context) => context.sleep(DAY_MS))),
  },
  'tenants that wait for a throttle': {
    readAhead: 280,
    async open(host) {
      const vendor = throttle('vendor', { limit: 1, per: 'day' });
      const job = saga('job', (context) => context.step('send', { throttle: vendor, run() {} }));
      const store = await host.store();
      const runner = host.own(await openSagas({ store, ...portsOf(host), sagas: [job] }));
      return (id) => runner.start(job, id, undefined, { tenant: id.slice(-64) });
    },
  },
  'ended sagas': {
    covers: ['openSagas'],
    ...sagas(saga('job', (context) => context.step('send', { run: () => 1 }))),
  },
  'streams of a journal': {
    covers: ['openJournal'],
    async open(host) {
      const journal = await journalOf(host);
      return (stream) => journal.append([{ stream, records: [{ type: 'ran', id: stream }] }]);
    },
  },
  'aggregates and their read model': {
    covers: ['openEventStore'],
    async open(host) {
      const { own, store, clock } = host;
      const events = own(
        await openEventStore({ store: await store(), projections: [balances], clock }),
      );
      return (id) => events.execute(account, id, 1);
    },
  },
  'input of a stream job': {
    covers: ['openJob'],
    async open(host) {
      const journal = await journalOf(host);
      const broker = host.own(await openBroker({ journal, ...portsOf(host) }));
      const clicks = await broker.topic('clicks', { partitions: 1 });
      const pipeline = new Pipeline();
      pipeline
        .stream('clicks')
        .keyBy(() => 'page')
        .count({ name: 'views' });
      const options = { name: 'views', partitions: 1, pipeline, journal, sources: { clicks } };
      // A start replays the changes of the state since the last compaction.
      host.own(await openJob({ ...options, compactAfterBytes: 1_024, ...portsOf(host) }));
      return (value) => clicks.publish({ value });
    },
  },
  'keys of a Kv': {
    covers: ['openKv'],
    async open(host) {
      const kv = await kvOf(host);
      return (id) => kv.put(id, id);
    },
  },
  'committed transactions': {
    covers: ['openTransactions'],
    async open(host) {
      const db = host.own(
        await openTransactions({ store: await host.store(), encoding: 'json', ...portsOf(host) }),
      );
      return (id) => db.run((tx) => tx.put(id, 1));
    },
  },
  'committed transactions on a Kv': {
    covers: ['openTransactions'],
    async open(host) {
      const db = host.own(
        await openTransactions({ kv: await kvOf(host), encoding: 'json', ...portsOf(host) }),
      );
      return (id) => db.run((tx) => tx.put(id, 1));
    },
  },
  'idempotency keys': {
    async open({ store, clock }) {
      const calls = new IdempotentCalls({ store: await store(), prefix: 'charges/', clock });
      return (id) => calls.run(id, () => 1);
    },
  },
  'writes for a leader that is down': {
    covers: ['openMultiLeader'],
    async open(host) {
      const kv = host.own(
        await openMultiLeader({
          ...portsOf(host),
          transport: host.join('a'),
          store: await host.store(),
          cluster: 'job',
          neighbors: ['b'],
        }),
      );
      return (id) => kv.put(id, id);
    },
  },
};

export const VISITORS: Readonly<Record<string, Entrance>> = {
  'consumers that have left': {
    covers: ['openBroker'],
    async open(host) {
      const topic = await (await brokerOf(host)).topic('events', { partitions: 1 });
      topic.consume('group', () => {});
      let last: Promise<unknown> = Promise.resolve();
      return () =>
        (last = last.then(async () => {
          const consumer = topic.consume('group', () => {});
          await sleep(host.clock, 1);
          await consumer.close();
        }));
    },
  },
  'rooms that were left, in a store': rooms('store', (id) => id),
  'rooms that were left, in a journal': rooms('journal', (id) => id),
  'readers of a room, in a store': rooms('store', () => 'room'),
  'readers of a room, in a journal': rooms('journal', () => 'room'),
  'clients of OT documents': {
    covers: ['serveOt', 'openOtDocument'],
    async open(host) {
      host.own(
        serveOt({
          transport: host.join('server'),
          journal: await journalOf(host),
          clock: host.clock,
        }),
      );
      return visitor(host, async (transport, id) => {
        const notes = await openOtDocument({ ...portsOf(host), transport, id });
        notes.submit(['x']);
        await notes.flush();
        await notes.close();
      });
    },
  },
  'peers of a replicator': {
    async open(host) {
      const { clock } = host;
      const text = new Text({ replica: 'server' });
      text.insert(0, 'word');
      host.own(replicate(text, host.join('server'), { clock }));
      let last: Promise<unknown> = Promise.resolve();
      const visit = visitor(host, async (transport, id) => {
        const replicator = replicate(new Text({ replica: id.slice(-20) }), transport, { clock });
        await sleep(clock, 10);
        replicator.close();
      });
      return (id) => (last = last.then(() => visit(id)));
    },
  },
  'clients of Requests': {
    async open(host) {
      const options = { name: 'echo', decodeRequest: same, decodeResponse: same, ...portsOf(host) };
      host.own(new Requests({ ...options, transport: host.join('server') })).serve(() => 1);
      return visitor(host, async (transport) => {
        using client = new Requests({ ...options, transport });
        await client.request('server', 1, { timeoutMs: 1_000 });
      });
    },
  },
  'clients of a Kv': {
    covers: ['serveKv'],
    async open(host) {
      host.own(serveKv(await kvOf(host), { ...portsOf(host), transport: host.join('server') }));
      return visitor(host, async (transport) => {
        await using kv = await connectKv({ ...portsOf(host), transport, servers: ['server'] });
        await kv.put('key', 'value');
      });
    },
  },
  'clients of a journal': {
    covers: ['serveJournal'],
    async open(host) {
      const journal = await journalOf(host);
      host.own(serveJournal({ ...portsOf(host), journal, transport: host.join('server') }));
      return visitor(host, async (transport) => {
        await using client = connectJournal({ ...portsOf(host), transport, to: 'server' });
        await client.append([{ stream: 'log', records: [{ type: 'ran' }] }]);
      });
    },
  },
  'clients of a cluster cache': {
    async open(host) {
      const options = {
        ...portsOf(host),
        view: new HashRing({ epoch: 1, nodes: ['a'] }),
        maxEntries: 10,
        onProblem,
      };
      host.own(new ClusterCache({ ...options, transport: host.join('a') }));
      await sleep(host.clock, 10_000);
      return visitor(host, async (transport) => {
        await using cache = new ClusterCache({ ...options, transport });
        await cache.fetch('key', () => 1);
      });
    },
  },
  'clients of a distributed limiter': {
    async open(host) {
      const options = {
        ...portsOf(host),
        name: 'api',
        view: new HashRing({ epoch: 1, nodes: ['a'] }),
        limit: 1e6,
        per: 'minute',
        onProblem,
      } as const;
      host.own(new DistributedLimiter({ ...options, transport: host.join('a') }));
      await sleep(host.clock, 10_000);
      return visitor(host, async (transport) => {
        await using limiter = new DistributedLimiter({ ...options, transport });
        await limiter.decide('key');
      });
    },
  },
  'clients of nodes that copy their counts': {
    async open(host) {
      const view = new HashRing({ epoch: 1, nodes: ['a', 'b'] });
      const ports = { ...portsOf(host), view, onProblem };
      for (const id of ['a', 'b']) host.own(serveLimiters({ ...ports, transport: host.join(id) }));
      await sleep(host.clock, 10_000);
      return visitor(host, async (transport) => {
        const options = { ...ports, name: 'api', limit: 1e6, per: 'day', transport } as const;
        await using limiter = new DistributedLimiter(options);
        await limiter.decide('key');
      });
    },
  },
  'peers of an invalidation bus': {
    async open(host) {
      const open = (transport: Transport) =>
        new InvalidationBus({
          ...portsOf(host),
          transport,
          cache: new Cache({ maxEntries: 10, clock: host.clock }),
        });
      host.own(open(host.join('server')));
      return visitor(host, async (transport) => {
        using _bus = open(transport);
        await sleep(host.clock, 10);
      });
    },
  },
};

/** The other openers and servers, under the reason why they have no row. */
export const WITHOUT_A_ROW: Readonly<Record<string, readonly string[]>> = {
  'it assembles components that have rows, or is one of them on another backend': [
    'openCache',
    'openCluster',
    'openCollections',
    'openIndexed',
    'openMemoryCluster',
    'openMemoryGroup',
    'openMemorySagas',
    'openPostgresBroker',
    'openPostgresJournal',
    'openPostgresKv',
    'openPostgresLimiter',
    'openPostgresSagas',
    'openQueue',
    'openRateLimiter',
    'openSharded',
    'openSimulatedMember',
    'openTopic',
  ],
  'it keeps all that is live in memory, as its manual says': [
    'openDirectoryObjects',
    'openDocument',
    'openHash',
    'openHashStore',
  ],
  'an option bounds what waits, such as maxWaiting or maxQueuedBytes': [
    'openBrowserTransport',
    'openClientListener',
    'openClientTransport',
    'openGateway',
    'openNatsTransport',
    'openProcessTransport',
    'openSidecar',
    'openTabTransport',
    'openThreadTransport',
    'openWebSocketTransport',
    'openWriteBehind',
  ],
  'its log is compacted by size, which short-lives.heavy.test.ts checks, and maxSessions bounds its clients':
    [
      'openCoordinationMachine',
      'openKvStateMachine',
      'openRaftJournal',
      'openRaftLog',
      'openRaftMember',
      'openRaftNode',
      'openRaftStore',
      'openReplica',
      'openReplicatedJournal',
      'openRing',
      'serveClients',
    ],
  'it keeps data and no work, and reads that on demand or through a bounded cache': [
    'openAvroCodec',
    'openBitmapIndex',
    'openBtree',
    'openBtreeForest',
    'openBtreeStore',
    'openGraphIndex',
    'openKeyVault',
    'openLsm',
    'openLsmStore',
    'openOpfsFileSystem',
    'openParquet',
    'openPlaceIndex',
    'openSeriesIndex',
    'openTextIndex',
  ],
  'it replicates among listed nodes, and keeps what one of them lacks on disk': [
    'openChain',
    'openLeaderless',
    'openPaxos',
    'openPaxosKv',
    'openReplicatedObjects',
    'openSingleLeader',
  ],
  'it keeps no work, and state only for its current members or holders': [
    'openBully',
    'openGossip',
    'openLease',
  ],
  'it reads its due work from an index in slices, and needs transactions, which these stores lack':
    ['openTables'],
  'it needs real processes, workers or files': [
    'serveBatch',
    'serveBtree',
    'serveCache',
    'serveLimiters',
    'serveLsm',
  ],
};
