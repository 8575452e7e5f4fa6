/**
 * The concurrent paths whose promoted bytes are measured. Each workload imports its packages itself, so
 * that the others do not count towards its peak memory.
 */

import type { RedisTierOptions } from '@ds/cache/redis';
import type { Journal, StreamWrite } from '@ds/journal';
import type { Decision } from '@ds/ratelimit';
import type { RedisLimiterOptions } from '@ds/ratelimit/redis';
import type { KeyValueStore } from '@ds/storage';
import type { Transport } from '@ds/transport';
import type { Redis } from 'ioredis';
import type { Pool } from 'pg';
import type { RedisClientType } from 'redis';
import { withDurableRedis } from '../durable-redis.ts';
import { startPostgres } from '../saga/postgres.ts';

/** One call. `caller` is the number of the loop that makes it. */
export type Call = (serial: number, caller: number) => Promise<unknown>;

type Measure = (call: Call) => Promise<void>;

export interface Workload {
  /** The measured calls: enough for many scavenges. */
  readonly calls: number;
  /** Replaces the limit of verdict.ts, for a reason that a comment gives. */
  readonly maxWastedBytes?: number;
  /** Sets the path up, and passes its call to `measure`. `folder` is an empty directory. */
  open(measure: Measure, folder: string): Promise<void>;
}

const MEMBERS = ['a', 'b', 'c'];
const RING = { epoch: 1, nodes: MEMBERS };
const CACHE = { maxEntries: 10_000, ttlMs: 60_000 };
/** No key reaches it. Without a fallback, only decisions that took the measured path are allowed. */
const LIMIT = { limit: 100_000_000, per: 'minute', whenUnavailable: 'deny' } as const;

/** Resolves in the next turn of the event loop, so that calls overlap as they do in a server. */
const nextTurn = <T>(value: T): Promise<T> =>
  new Promise((resolve) => setImmediate(resolve, value));
const userKey = (serial: number): string => `user:${(serial * 7919) % 1_000}`;

export const WORKLOADS: Readonly<Record<string, Workload>> = {
  'transport: request, in memory': {
    calls: 80_000,
    async open(measure) {
      const network = await memoryNetwork();
      await measure(await requests(network.join('client'), network.join('server')));
    },
  },
  'transport: request, over WebSockets': {
    calls: 80_000,
    async open(measure) {
      const { openWebSocketTransport } = await import('@ds/transport-ws');
      const key = crypto.getRandomValues(new Uint8Array(32));
      const listen = { host: '127.0.0.1', port: 0 };
      const server = await openWebSocketTransport({ self: 'server', listen, key });
      const peers = { server: `ws://127.0.0.1:${server.port}` };
      const client = await openWebSocketTransport({ self: 'client', peers, key });
      await measure(await requests(client, server));
    },
  },

  'cache: miss': {
    calls: 100_000,
    async open(measure) {
      const { Cache } = await import('@ds/cache');
      const cache = new Cache<number, number>(CACHE);
      await measure((serial) => cache.fetch(serial, nextTurn));
    },
  },
  'cache: miss, across nodes': {
    calls: 40_000,
    async open(measure) {
      const { ClusterCache } = await import('@ds/cache/cluster');
      const { HashRing } = await import('@ds/hashring');
      const [network, view] = [await memoryNetwork(), new HashRing(RING)];
      const [cache] = MEMBERS.map(
        (self) => new ClusterCache<string>({ ...CACHE, transport: network.join(self), view }),
      );
      await measure((serial) => cache!.fetch(`user:${serial}`, nextTurn));
    },
  },
  'cache: miss, through node-redis': {
    calls: 24_000,
    // The tier remembers each of its writes for two heartbeats, to recognize the invalidation.
    maxWastedBytes: 300,
    open: (measure) => withNodeRedis((client) => tieredMisses(client, measure)),
  },
  'cache: miss, through ioredis': {
    calls: 24_000,
    // ioredis keeps its automatic pipelines in a long-lived `Map`.
    maxWastedBytes: 7_500,
    open: (measure) => withIoredis((client) => tieredMisses(client, measure)),
  },

  'raft: proposal, on the leader': {
    calls: 120_000,
    async open(measure) {
      const { leader } = await counterGroup();
      await measure(() => leader.propose(1));
    },
  },
  'raft: proposal, from a client': {
    calls: 80_000,
    async open(measure) {
      const client = (await counterGroup()).connect();
      await measure(() => client.propose(1));
    },
  },
  'raft: proposal, to a store': {
    calls: 60_000,
    async open(measure) {
      const { openRaftMember } = await import('@ds/raft');
      const { MemoryFileSystem, MemoryStore } = await import('@ds/storage/memory');
      const network = await memoryNetwork();
      const opening = MEMBERS.map((self) =>
        openRaftMember({
          members: MEMBERS,
          bootstrap: true,
          transport: network.join(self),
          fileSystem: new MemoryFileSystem(),
          directory: self,
          segmentBytes: 2 ** 20,
          openStore: async () => new MemoryStore(),
          execute: (store, serial: number) => void store.put(['user', serial % 1_000], serial),
        }),
      );
      const [member] = await Promise.all(opening);
      await measure((serial) => member!.propose(serial));
    },
  },
  'raft: query, on the leader': {
    calls: 80_000,
    async open(measure) {
      const { leader } = await counterGroup();
      await measure(() => leader.query());
    },
  },
  'raft: query, from a client': {
    calls: 120_000,
    async open(measure) {
      const client = (await counterGroup()).connect();
      await measure(() => client.query());
    },
  },

  'ratelimit: on node-redis': {
    calls: 120_000,
    open: (measure) => withNodeRedis(async (client) => measure(await redisDecisions(client))),
  },
  'ratelimit: on ioredis': {
    calls: 120_000,
    // ioredis assigns a function literal to a property of each command.
    maxWastedBytes: 250,
    open: (measure) => withIoredis(async (client) => measure(await redisDecisions(client))),
  },
  'ratelimit: on PostgreSQL': {
    calls: 60_000,
    // Mostly because pg assigns a function literal to a property of each query, which keeps the result alive.
    maxWastedBytes: 500,
    open: (measure, folder) =>
      withPostgres(folder, async (pool) => {
        const { openPostgresLimiter } = await import('@ds/ratelimit/postgres');
        const limiter = await openPostgresLimiter({
          ...LIMIT,
          name: 'api',
          pool,
          timeoutMs: 30_000,
        });
        await measure(decisions(limiter));
      }),
  },
  'ratelimit: across nodes': {
    calls: 200_000,
    async open(measure) {
      const { DistributedLimiter } = await import('@ds/ratelimit/distributed');
      const { HashRing } = await import('@ds/hashring');
      const [network, view] = [await memoryNetwork(), new HashRing(RING)];
      const [limiter] = MEMBERS.map(
        (self) =>
          new DistributedLimiter({ name: 'api', ...LIMIT, transport: network.join(self), view }),
      );
      const decide = decisions(limiter!);
      // Most decisions use leased tokens, and would otherwise never let a message arrive.
      await measure((serial, caller) => decide(serial, caller).then(nextTurn));
    },
  },

  'rooms: edit, saved in a store': {
    calls: 24_000,
    async open(measure, folder) {
      await measure(await roomEdits({ store: await lsmStore(folder) }));
    },
  },
  'rooms: edit, saved in a journal': {
    calls: 24_000,
    // Its waste lies around the usual limit, and is spread over many small allocations.
    maxWastedBytes: 150,
    async open(measure, folder) {
      const { openJournal } = await import('@ds/journal');
      const journal = await openJournal({ store: await lsmStore(folder) });
      await measure(await roomEdits({ journal }));
    },
  },

  'journal: append, embedded': {
    calls: 60_000,
    async open(measure, folder) {
      const { openJournal } = await import('@ds/journal');
      await measure(appends(await openJournal({ store: await lsmStore(folder) })));
    },
  },
  'journal: append, on PostgreSQL': {
    calls: 40_000,
    // As for the limiter on PostgreSQL.
    maxWastedBytes: 650,
    open: (measure, folder) =>
      withPostgres(folder, async (pool) => {
        const { openPostgresJournal } = await import('@ds/journal/postgres');
        await using journal = await openPostgresJournal({ pool });
        await measure(appends(journal));
      }),
  },

  'cluster: put': {
    calls: 40_000,
    async open(measure) {
      const store = await clusterStore();
      await measure((serial) => store.put(userKey(serial), serial));
    },
  },
  'cluster: get': {
    calls: 60_000,
    async open(measure) {
      const store = await clusterStore();
      await Promise.all(Array.from({ length: 1_000 }, (_, i) => store.put(userKey(i), i)));
      await measure((serial) => store.get(userKey(serial)));
    },
  },
};

// --- The calls ---------------------------------------------------------------------------------

async function requests(client: Transport, server: Transport): Promise<Call> {
  const { systemClock: clock } = await import('@ds/clock');
  const { Requests } = await import('@ds/transport');
  const shared = { clock, name: 'users', decodeRequest: Number, decodeResponse: Object };
  const caller = new Requests({ transport: client, ...shared });
  const callee = new Requests({ transport: server, ...shared });
  callee.serve((_from, id) => nextTurn({ id, name: `user ${id}` }));
  return (serial) => caller.request('server', serial, { timeoutMs: 60_000, wait: true });
}

async function tieredMisses(redis: RedisTierOptions['redis'], measure: Measure): Promise<void> {
  const { RedisTier, TieredCache } = await import('@ds/cache/redis');
  using cache = new TieredCache<string>({
    ...CACHE,
    tier: new RedisTier({ redis, prefix: 'cache' }),
  });
  await measure((serial) => cache.fetch(`user:${serial}`, nextTurn));
}

async function redisDecisions(client: RedisLimiterOptions['client']): Promise<Call> {
  const { RedisLimiter } = await import('@ds/ratelimit/redis');
  return decisions(new RedisLimiter({ ...LIMIT, name: 'api', client, timeoutMs: 30_000 }));
}

function decisions(limiter: { decide(key: string): Decision | Promise<Decision> }): Call {
  return async (serial) => {
    const { allowed } = await limiter.decide(userKey(serial));
    if (!allowed) throw new Error(`${userKey(serial)} was denied`);
  };
}

function appends(journal: { append(writes: StreamWrite[]): Promise<unknown> }): Call {
  return (serial) =>
    journal.append([{ stream: userKey(serial), records: [{ type: 'ordered', data: { serial } }] }]);
}

/** Each caller is a client in a room of its own. It changes a field, and waits until that is saved. */
async function roomEdits(backend: { store: KeyValueStore } | { journal: Journal }): Promise<Call> {
  const { Document } = await import('@ds/crdt/document');
  const { joinRoom, Rooms } = await import('@ds/crdt/rooms');
  const { openClientListener } = await import('@ds/transport-ws');
  const { openBrowserTransport } = await import('@ds/transport-ws/browser');
  const { WebSocket } = await import('ws');
  const listener = await openClientListener({
    self: 'rooms',
    listen: { host: '127.0.0.1', port: 0 },
    authenticate: (id) => ({ id }),
  });
  new Rooms({ ...backend, transport: listener, access: () => 'write' });
  const nodes = { rooms: `ws://127.0.0.1:${listener.port}` };

  const editors: ((serial: number) => Promise<void>)[] = [];
  const join = (name: string): (typeof editors)[number] => {
    const document = new Document({ replica: name, schema: { count: 0 } });
    const transport = openBrowserTransport({ self: name, token: name, nodes, WebSocket });
    const room = joinRoom(document, { name, transport });
    let onSaved: (() => void) | undefined;
    room.onStatus(() => room.status.isSaved && onSaved?.());
    return (serial) => {
      document.change((draft) => void (draft.count = serial + 1));
      return new Promise((resolve) => (onSaved = resolve));
    };
  };
  return (serial, caller) => (editors[caller] ??= join(`client-${caller}`))(serial);
}

// --- What they run on --------------------------------------------------------------------------

async function memoryNetwork() {
  const { MemoryNetwork } = await import('@ds/transport/memory');
  return new MemoryNetwork();
}

async function lsmStore(directory: string): Promise<KeyValueStore> {
  const { nodeFileSystem } = await import('@ds/storage/node');
  const { openLsmStore } = await import('@ds/storage-lsm');
  return openLsmStore({ directory, fileSystem: nodeFileSystem() });
}

async function counterGroup() {
  const { connectRaftGroup } = await import('@ds/raft');
  const { openMemoryGroup } = await import('@ds/raft/memory');
  const group = await openMemoryGroup({
    initial: { count: 0 },
    execute: (state, by: number) => (state.count += by),
    query: (state) => state.count,
  });
  const leader = await group.leader();
  const connect = () =>
    connectRaftGroup<typeof leader>({ members: MEMBERS, transport: group.network.join('client') });
  return { leader, connect };
}

async function clusterStore() {
  const { openMemoryCluster } = await import('@ds/cluster/memory');
  const { members } = await openMemoryCluster();
  return members.a!.store('users', { topology: 'raft' }, { encoding: 'json' });
}

function withNodeRedis(use: (client: RedisClientType) => Promise<void>): Promise<void> {
  return withDurableRedis(async ({ path }) => {
    const { createClient } = await import('redis');
    const client: RedisClientType = createClient({ socket: { path, tls: false } });
    await client.connect();
    try {
      await client.configSet('appendonly', 'no');
      await use(client);
    } finally {
      client.destroy();
    }
  });
}

function withIoredis(use: (client: Redis) => Promise<void>): Promise<void> {
  return withDurableRedis(async ({ path }) => {
    const { Redis } = await import('ioredis');
    const client = new Redis({ path });
    try {
      await client.config('SET', 'appendonly', 'no');
      await use(client);
    } finally {
      client.disconnect();
    }
  });
}

async function withPostgres(folder: string, use: (pool: Pool) => Promise<void>): Promise<void> {
  const { default: pg } = await import('pg');
  const server = await startPostgres(folder);
  const pool = new pg.Pool({ host: folder, user: 'postgres' });
  // The server may end before the last connection is gone.
  pool.on('error', () => {});
  try {
    await use(pool);
    await pool.end();
  } finally {
    await server.stop();
  }
}
