/**
 * Every call that takes a callback which may act for a request, such as by querying a database.
 * Functions that must be pure, such as `decide`, Raft's `execute` or a stream's operators, may not read
 * a context. Listeners, such as `onProblem`, run in that of their event, like an `EventEmitter`'s.
 */
import { openBroker } from '@ds/broker';
import { Cache, memoize, writeAround, writeThrough } from '@ds/cache';
import { ClusterCache } from '@ds/cache/cluster';
import { openWriteBehind } from '@ds/cache/write-behind';
import { sleep } from '@ds/clock';
import * as services from '@ds/cluster/services';
import { openSimulatedMember } from '@ds/cluster/sim';
import { counter, Document } from '@ds/crdt/document';
import { openOtDocument, serveOt } from '@ds/crdt/ot';
import { joinRoom, Rooms } from '@ds/crdt/rooms';
import { HashRing } from '@ds/hashring';
import { follow, openJournal } from '@ds/journal';
import { jsonKv, openKv, update } from '@ds/kv';
import { openRaftMember } from '@ds/raft';
import { ConcurrencyLimiter } from '@ds/ratelimit';
import { shedLoadFetch } from '@ds/ratelimit/http';
import { Bulkhead, CircuitBreaker, hedge, resilient, retry } from '@ds/resilience';
import { IdempotentCalls, SharedIdempotentCalls } from '@ds/resilience/idempotency';
import { openSagas, saga } from '@ds/saga';
import { openTables, table, typedStore } from '@ds/storage';
import { openBtreeStore } from '@ds/storage-btree';
import { Requests } from '@ds/transport';
import { openThreadTransport, ThreadRelay } from '@ds/transport/threads';
import { openTransactions, type Transactions } from '@ds/txn';
import type { Host } from '../../short-lives/lives.ts';

/** Records the context that it is called in. */
export type Probe = () => void;

/** The work of the request `name`. A callback of this very request calls `own`. */
type Request = (name: string, own: Probe) => unknown;

interface Entrance {
  /** The file below `packages` that declares the callback. */
  readonly declaredIn: string;
  /** A callback that is registered here outlives the call, and calls `noContext`. */
  open(host: Host, probes: { noContext: Probe }): Request | Promise<Request>;
}

const row = (declaredIn: string, open: Entrance['open']): Entrance => ({ declaredIn, open });

const KEY = Uint8Array.of(1);
const schema = { count: counter() };
const records = [{ type: 'ran', data: 1 }];
const same = (plain: unknown): unknown => plain;

/** Work that takes a moment, so that other requests queue behind it. */
const slowly = ({ clock }: Host, probe: Probe) => {
  return async (): Promise<number> => {
    probe();
    await sleep(clock, 2);
    return 1;
  };
};

/** Like `slowly`, but its first attempt fails. */
function flaky(host: Host, probe: Probe): () => Promise<number> {
  let attempts = 0;
  return async () => {
    await slowly(host, probe)();
    if (attempts++ === 0) throw new Error('try again');
    return 1;
  };
}

const cacheOf = ({ clock }: Host) => new Cache<string, number>({ maxEntries: 10, clock });

const journalOf = async ({ own, store, clock }: Host) =>
  own(await openJournal({ store: await store(), clock }));

const kvOf = async ({ own, store, clock, random }: Host) =>
  own(await openKv({ store: await store(), clock, random }));

async function brokerOf(host: Host) {
  const { own, clock, random } = host;
  return own(await openBroker({ journal: await journalOf(host), clock, random }));
}

async function memberOf({ own, join, disk: { fileSystem }, clock, random }: Host) {
  const node = { self: 'a', transport: join('a'), fileSystem, clock, random };
  return own(await openSimulatedMember(node, { members: ['a'], bootstrap: true }));
}

/** Runs `loop` until the host closes. */
function inBackground({ own }: Host, loop: (signal: AbortSignal) => Promise<unknown>): void {
  const stop = new AbortController();
  const done = Promise.allSettled([loop(stop.signal)]);
  own({ close: () => Promise.all([stop.abort(), done]) });
}

async function roomsOf(host: Host, backend: 'store' | 'journal', hooks: object = {}) {
  const { own, join, clock, random } = host;
  const stored =
    backend === 'store' ? { store: await host.store() } : { journal: await journalOf(host) };
  const access = () => 'write' as const;
  return own(new Rooms({ ...stored, transport: join('server'), access, clock, random, ...hooks }));
}

const roomRows = (backend: 'store' | 'journal'): Record<string, Entrance> => ({
  [`Rooms.change, in a ${backend}`]: row('crdt/src/rooms/rooms.ts', async (host) => {
    const rooms = await roomsOf(host, backend);
    return (_, own) =>
      rooms.change('room', schema, ({ count }) => {
        own();
        count.add(1);
      });
  }),
  [`access of Rooms, in a ${backend}`]: row(
    'crdt/src/rooms/rooms-options.ts',
    async (host, { noContext }) => {
      const { own, join, clock, random } = host;
      const access = () => {
        noContext();
        return 'write';
      };
      await roomsOf(host, backend, { access });
      return (name) => {
        const document = new Document({ schema, replica: name });
        own(joinRoom(document, { name: 'room', transport: join(name), clock, random }));
      };
    },
  ),
  [`onChange of Rooms, in a ${backend}`]: row(
    'crdt/src/rooms/rooms-options.ts',
    async (host, { noContext }) => {
      const rooms = await roomsOf(host, backend, { onChange: noContext });
      return (name) => rooms.change(name, schema, ({ count }) => count.add(1));
    },
  ),
});

function transactionRow(open: (host: Host) => Promise<Transactions<'json'>>): Entrance {
  return row('txn/src/transactions.ts', async (host) => {
    const db = host.own(await open(host));
    return (name, own) =>
      db.run(async (tx) => {
        own();
        await tx.get('contended');
        await tx.put('contended', name);
      });
  });
}

export const ENTRANCES: Readonly<Record<string, Entrance>> = {
  'Queue.work': row('broker/src/queue/api.ts', async (host, { noContext }) => {
    const queue = await (await brokerOf(host)).queue('jobs');
    queue.work(noContext);
    return (name) => queue.add(name);
  }),
  'onError of Queue.work': row('broker/src/queue/api.ts', async (host, { noContext }) => {
    const queue = await (await brokerOf(host)).queue('jobs', { maxAttempts: 1 });
    queue.work(() => Promise.reject(new Error('failed')), { onError: noContext });
    return (name) => queue.add(name);
  }),
  'Topic.consume': row('broker/src/topic/topic.ts', async (host, { noContext }) => {
    const topic = await (await brokerOf(host)).topic('events', { partitions: 1 });
    topic.consume('group', (_, context) => {
      noContext();
      context.with(noContext);
    });
    return (value) => topic.publish({ value });
  }),
  'Broker.assign': row('broker/src/broker.ts', async (host, { noContext }) => {
    const broker = await brokerOf(host);
    return (group) =>
      inBackground(host, (signal) => broker.assign({ group, partitions: 1, signal }, noContext));
  }),

  'Cache.fetch': row('cache/src/cache.ts', (host) => {
    const cache = cacheOf(host);
    return (name, own) => cache.fetch(name, slowly(host, own));
  }),
  'Cache.fetch, refreshing': row('cache/src/cache.ts', (host) => {
    const { clock } = host;
    const cache = new Cache<string, number>({
      maxEntries: 10,
      ttlMs: 1,
      staleWhileRevalidateMs: 9_000,
      clock,
    });
    for (const name of 'abcdef') cache.set(name, 0);
    return (name, own) => cache.fetch(name, slowly(host, own));
  }),
  'Cache.fetchMany': row('cache/src/cache.ts', (host) => {
    const cache = cacheOf(host);
    return (name, own) =>
      cache.fetchMany([name, 'shared'], async () => new Map([[name, await slowly(host, own)()]]));
  }),
  memoize: row('cache/src/memoize.ts', ({ clock }) => {
    const key = (name: string): string => name;
    const call = memoize((_: string, own: Probe) => own(), { maxEntries: 10, key, clock });
    return (name, own) => call(name, own);
  }),
  ...Object.fromEntries(
    [writeThrough, writeAround].map((create) => [
      create.name,
      row('cache/src/write-through.ts', (host) => {
        const cache = new Cache<string, Probe>({ maxEntries: 10, clock: host.clock });
        const writer = create(cache, (_, own) => slowly(host, own!)());
        return (_, own) => writer.set('contended', own);
      }),
    ]),
  ),
  openWriteBehind: row('cache/src/write-behind.ts', async (host, { noContext }) => {
    const { own, store, clock, random } = host;
    const options = { cache: cacheOf(host), store: await store(), clock, random };
    const writer = own(await openWriteBehind({ ...options, write: slowly(host, noContext) }));
    return (name) => writer.set(name, 1);
  }),
  'ClusterCache.fetch': row('cache/src/cluster/cluster-cache.ts', (host) => {
    const { own, join, clock, random } = host;
    const nodes = ['x', 'y'];
    const view = new HashRing({ epoch: 1, nodes });
    const options = { view, maxEntries: 10, clock, random, onProblem: () => {} };
    const [cache] = nodes.map((id) =>
      own(new ClusterCache<number>({ ...options, transport: join(id) })),
    );
    return (name, probe) => cache!.fetch(name, slowly(host, probe));
  }),

  'lock, tryLock and lead of a cluster': row('cluster/src/interfaces/cluster.ts', async (host) => {
    const member = await memberOf(host);
    return (name, own) =>
      Promise.all([
        member.lock('contended', slowly(host, own)),
        member.tryLock(name, own),
        member.lead(`lead/${name}`, own),
      ]);
  }),
  'whileLeading of a Raft member': row(
    'raft/src/member/api/member.ts',
    async ({ own, join, disk, clock, random }, { noContext }) => {
      const ports = { ...disk, transport: join('a'), clock, random, segmentBytes: 2 ** 16 };
      const group = { members: ['a'], bootstrap: true, initial: {}, commands: { nothing() {} } };
      const member = own(await openRaftMember({ ...ports, ...group }));
      return () => {
        member.whileLeading(noContext);
        return member.propose(['nothing']);
      };
    },
  ),
  'transaction of a Raft store': row('raft-store/src/handle/api.ts', async (host) => {
    const member = await memberOf(host);
    const store = await member.store('bank', { topology: 'raft' }, { encoding: 'json' });
    return (name, own) =>
      store.transaction(async (tx) => {
        own();
        await tx.get('contended');
        await tx.put('contended', name);
      });
  }),
  'work of a cluster’s queue': row('broker/src/queue/api.ts', async (host, { noContext }) => {
    const queue = await services.openQueue(await memberOf(host), 'jobs');
    queue.work(noContext);
    return (name) => queue.add(name);
  }),

  ...roomRows('store'),
  ...roomRows('journal'),
  'Rooms.follow': row('crdt/src/rooms/journal/follow-rooms.ts', async (host, { noContext }) => {
    const rooms = await roomsOf(host, 'journal');
    inBackground(host, (signal) => rooms.follow({ name: 'search', handle: noContext, signal }));
    return (name) => rooms.change(name, schema, ({ count }) => count.add(1));
  }),
  'access of serveOt': row('crdt/src/ot/server.ts', async (host, { noContext }) => {
    const { own, join, clock, random } = host;
    const access = () => {
      noContext();
      return 'write' as const;
    };
    own(serveOt({ transport: join('server'), journal: await journalOf(host), access, clock }));
    return async (id) => own(await openOtDocument({ transport: join(id), id, clock, random }));
  }),

  'with of Journal.append': row('journal/src/journal.ts', async (host) => {
    const journal = await journalOf(host);
    return (stream, own) => journal.append([{ stream, records }], { with: own });
  }),
  'with of Journal.moveCheckpoint': row('journal/src/journal.ts', async (host) => {
    const journal = await journalOf(host);
    const { position: to } = await journal.append([{ stream: 'log', records }]);
    return (name, own) => journal.moveCheckpoint(name, { from: 0, to }, { with: own });
  }),
  follow: row('journal/src/checkpointed-consumer.ts', async (host, { noContext }) => {
    const journal = await journalOf(host);
    inBackground(host, (signal) => follow(journal, { name: 'mail', handle: noContext, signal }));
    inBackground(host, (signal) => follow(journal, { name: 'sums', update: noContext, signal }));
    return (stream) => journal.append([{ stream, records }]);
  }),
  'update of a Kv': row('kv/src/update.ts', async (host) => {
    const kv = jsonKv<number>(await kvOf(host));
    const { clock, random } = host;
    return (_, own) => update(kv, 'contended', slowly(host, own), { clock, random });
  }),

  'ConcurrencyLimiter.run': row('ratelimit/src/concurrency/concurrency-limiter.ts', (host) => {
    const limiter = new ConcurrencyLimiter({ limit: 1, clock: host.clock });
    return (_, own) => limiter.run(slowly(host, own));
  }),
  shedLoadFetch: row('ratelimit/src/http/shed-load.ts', (host) => {
    const handler = async (_: unknown, own: Probe) => {
      await slowly(host, own)();
      return new Response();
    };
    const serve = shedLoadFetch(handler, { limit: 1, clock: host.clock });
    return (_, own) => serve(new Request('http://localhost/'), own);
  }),

  'Bulkhead.run': row('resilience/src/bulkhead.ts', (host) => {
    const bulkhead = new Bulkhead({ maxConcurrent: 1, maxQueue: 9 });
    return (_, own) => bulkhead.run(slowly(host, own));
  }),
  'CircuitBreaker.run': row('resilience/src/circuit-breaker.ts', (host) => {
    const breaker = new CircuitBreaker({ clock: host.clock });
    return (_, own) => breaker.run(slowly(host, own));
  }),
  retry: row('resilience/src/retry.ts', (host) => {
    return (_, own) => retry(flaky(host, own), { attempts: 2, clock: host.clock });
  }),
  hedge: row('resilience/src/hedge.ts', (host) => {
    return (_, own) => hedge(slowly(host, own), { afterMs: 1, clock: host.clock });
  }),
  resilient: row('resilience/src/resilient.ts', (host) => {
    const call = resilient({ attempts: 2, maxConcurrent: 1, maxQueue: 9, clock: host.clock });
    return (name, own) => call(name === 'b' ? flaky(host, own) : slowly(host, own));
  }),
  'IdempotentCalls.run': row('resilience/src/idempotent-calls.ts', async (host) => {
    const { store, clock } = host;
    const calls = new IdempotentCalls({ store: await store(), prefix: 'charges/', clock });
    return (name, own) => calls.run(name, slowly(host, own));
  }),
  'SharedIdempotentCalls.run': row('resilience/src/shared-idempotent-calls.ts', (host) => {
    const store = { get: async () => undefined, compareAndSet: async () => true };
    const calls = new SharedIdempotentCalls({ store, prefix: 'charges/', clock: host.clock });
    return (name, own) => calls.run(name, slowly(host, own));
  }),

  'a saga and its step': row('saga/src/definition/steps.ts', async (host, { noContext }) => {
    const { own, store, clock, random } = host;
    const job = saga('job', (context) => {
      noContext();
      return context.step('send', { run: slowly(host, noContext) });
    });
    const sagas = own(await openSagas({ store: await store(), sagas: [job], clock, random }));
    return async (name) => (await sagas.start(job, name)).result();
  }),

  // They wait behind each other's loads, in the queue that all engines share.
  'transact and bulkLoad of an engine': row('storage-btree/src/store.ts', async (host) => {
    const store = host.own(await openBtreeStore(host.disk));
    async function* entries(name: string, own: Probe) {
      await slowly(host, own)();
      yield { key: Uint8Array.of(name.charCodeAt(0)), value: KEY };
    }
    return (name, own) => Promise.all([store.bulkLoad(entries(name, own)), store.transact(own)]);
  }),

  'Requests.serve, in memory': row('transport/src/requests.ts', (host, { noContext }) => {
    const { own, join, clock } = host;
    const options = { name: 'echo', decodeRequest: same, decodeResponse: same, clock };
    own(new Requests({ ...options, transport: join('server') })).serve(slowly(host, noContext));
    const client = own(new Requests({ ...options, transport: join('client') }));
    return (name) => client.request('server', name, { timeoutMs: 1_000 });
  }),
  'a message to the node itself': row('transport/src/transport.ts', async (host, { noContext }) => {
    const { own, clock } = host;
    const port = new ThreadRelay().createPort();
    const transport = own(await openThreadTransport({ self: 'a', port, clock }));
    const channel = transport.channel('news', same);
    channel.onMessage(noContext);
    return (name) => channel.send('a', name);
  }),

  'transact and onExpire of tables': row(
    'storage/src/tables/open-tables.ts',
    async ({ own, disk, clock }, { noContext }) => {
      const tables = {
        holds: table<{ id: string; until: number }>({ key: 'id', expires: 'until' }),
      };
      const store = typedStore(await openBtreeStore(disk));
      const db = own(await openTables(store, { tables, onExpire: { holds: noContext }, clock }));
      return (id, probe) =>
        db.transact(({ holds }) => {
          probe();
          holds.put({ id, until: 0 });
        });
    },
  ),

  'run of transactions on a store': transactionRow(async ({ store, clock, random }) =>
    openTransactions({ store: await store(), encoding: 'json', clock, random }),
  ),
  'run of transactions on a Kv': transactionRow(async (host) => {
    const { clock, random } = host;
    return openTransactions({ kv: await kvOf(host), encoding: 'json', clock, random });
  }),
  'serial of transactions': row('txn/src/transactions.ts', async (host) => {
    const { own, store, clock, random } = host;
    const db = own(await openTransactions({ store: await store(), clock, random }));
    return (_, probe) => Promise.all([db.run((tx) => tx.put(KEY, KEY)), db.serial(probe)]);
  }),
};

/** The other public files that match the pattern of a callback, each with the reason why it needs no row. */
export const WITHOUT_A_ROW: Readonly<Record<string, string>> = {
  'storage/src/typed/store.ts': 'it calls transact of its engine',
  'storage/src/typed/transaction.ts': 'it calls transact of its engine',
  'storage-btree/src/typed.ts': 'it calls transact of its engine',
  'storage-btree/src/forest/forest.ts': 'it waits in the queue of its engine',
  'storage-lsm/src/store.ts': 'all engines share one queue',
  'storage-hash/src/store.ts': 'all engines share one queue',
  'cluster/src/stores/collections/collection-interfaces.ts': 'it is a transaction of a Raft store',
  'ratelimit/src/http/fetch.ts': 'the request calls it after its own await',
  'ratelimit/src/http/fetch-handler.ts': 'the request calls it after its own await',
  'journal/src/postgres/open-postgres-journal.ts': 'a call with `with` has its own transaction',
  'cache/src/redis/tiered-cache.ts': 'its loads, also refreshes, are those of Cache.fetch',
  'crdt/src/document/api/document.ts': 'it is called synchronously',
  'crdt/src/laws.ts': 'it defines tests',
  ...Object.fromEntries(
    [
      'broker/src/group/member.ts',
      'broker/src/topic/consumer.ts',
      'cache/src/batch-load.ts',
      'resilience/src/attempt.ts',
      'transport/src/rpc-server.ts',
    ].map((file) => [file, 'it is a part of a call that has a row']),
  ),
  ...Object.fromEntries(
    [
      'broker/src/topic/log.ts',
      'cache/src/redis/redis-tier.ts',
      'crdt/src/editors/codemirror/shared-text.ts',
      'crdt/src/ot/messages.ts',
      'crdt/src/rooms/room-message.ts',
      'crdt/src/state-based/dots.ts',
      'crdt/src/sync/replicator-options.ts',
      'gateway/src/peers/election.ts',
      'index/src/errors.ts',
      'kv/src/postgres/database.ts',
      'kv/src/views.ts',
      'otel/src/guard.ts',
      'ratelimit/src/leases/distributed-limiter.ts',
      'ratelimit/src/postgres/database.ts',
      'shard/src/indexes/global/global.ts',
      'storage-btree/src/salvage/salvage.ts',
      'transport-ws/src/client/carrier-fallback.ts',
    ].map((file) => [file, 'the application does not supply the function']),
  ),
};
