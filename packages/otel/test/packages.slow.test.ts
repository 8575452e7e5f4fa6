/** The real packages, observed through the real SDK. */
import { systemClock } from '@ds/clock';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { Requests } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { SpanKind } from '@opentelemetry/api';
import { DataPointType } from '@opentelemetry/sdk-metrics';
import type { ReadableSpan } from '@opentelemetry/sdk-trace';
import { expect, it, onTestFinished } from 'vitest';
// @boundaries-ignore a driver cannot depend on the higher layers that it observes
import { openBroker } from '../../broker/src/index.ts';
// @boundaries-ignore as above
import { Cache } from '../../cache/src/index.ts';
// @boundaries-ignore as above
import { aggregate, openEventStore } from '../../eventstore/src/index.ts';
// @boundaries-ignore as above
import { openGossip } from '../../gossip/src/index.ts';
// @boundaries-ignore as above
import { openJournal } from '../../journal/src/index.ts';
// @boundaries-ignore as above
import { openKv, textKv } from '../../kv/src/index.ts';
// @boundaries-ignore as above
import { openMemoryCluster } from '../../raft/src/memory.ts';
// @boundaries-ignore as above
import { RateLimiter } from '../../ratelimit/src/index.ts';
// @boundaries-ignore as above
import { openSingleLeader } from '../../replication/src/index.ts';
// @boundaries-ignore as above
import { NonRetryableError, openSagas, saga } from '../../saga/src/index.ts';
// @boundaries-ignore as above
import { openSharded } from '../../shard/src/index.ts';
// @boundaries-ignore as above
import { openTransactions } from '../../txn/src/index.ts';
import { type Sdk, startSdk, startTelemetry } from './sdk.ts';

/** Every key, value, id and error message in these tests. */
const MARKER = 'private-marker';

function closeLater<T extends { close(): unknown }>(resource: T): T {
  onTestFinished(async () => void (await resource.close()));
  return resource;
}

/** The names of a span and its ancestors, from the root. */
function lineage(sdk: Sdk, span: ReadableSpan | undefined): string[] {
  if (!span) return [];
  const parentId = span.parentSpanContext?.spanId;
  return [
    ...lineage(
      sdk,
      sdk.spans().find((each) => each.spanContext().spanId === parentId),
    ),
    span.name,
  ];
}

it('one trace follows a request to another node, a job, its retry and a write', async () => {
  const sdk = startSdk();
  startTelemetry();
  const kv = closeLater(await openKv({ store: new MemoryStore() }));
  const journal = closeLater(await openJournal({ store: new MemoryStore() }));
  const broker = closeLater(await openBroker({ journal }));
  const queue = await broker.queue('emails', { maxAttempts: 2 });
  queue.work(
    async ({ attempt }) => {
      if (attempt === 1) throw new Error(MARKER);
      await textKv(kv).put(MARKER, MARKER);
    },
    { onError: () => {} },
  );
  const network = new MemoryNetwork();
  const shared = {
    name: 'orders',
    clock: systemClock,
    decodeRequest: String,
    decodeResponse: String,
  };
  const client = closeLater(new Requests({ ...shared, transport: network.join('a') }));
  const server = closeLater(new Requests({ ...shared, transport: network.join('b') }));
  server.serve(() => queue.add(MARKER, { key: MARKER }));

  await sdk.inSpan(() => client.request('b', MARKER, { timeoutMs: 60_000 }));
  await expect.poll(() => sdk.spans('process emails'), { timeout: 30_000 }).toHaveLength(2);

  expect(lineage(sdk, sdk.spans('put')[0])).toEqual([
    'test',
    'orders',
    'orders',
    'send emails',
    'process emails',
    'put',
  ]);
  expect(sdk.spans('orders').map(({ kind }) => kind)).toEqual([SpanKind.SERVER, SpanKind.CLIENT]);
  expect(sdk.spans('process emails').map(({ attributes }) => attributes['error.type'])).toEqual([
    'Error',
    undefined,
  ]);
  expect(new Set(sdk.spans().map((span) => span.spanContext().traceId)).size).toBe(1);
  expect(await sdk.exported()).not.toContain(MARKER);
});

it('the steps and compensations of a saga are children of its start', async () => {
  const sdk = startSdk();
  startTelemetry();
  const trip = saga('trip')
    .step('hotel', { run: () => MARKER, compensate: () => {} })
    .step('visa', { run: () => Promise.reject(new NonRetryableError(MARKER)), compensate: null });
  const sagas = closeLater(await openSagas({ store: new MemoryStore(), sagas: [trip] }));
  const run = await sdk.inSpan(() => sagas.start(trip, MARKER));
  await expect(run.result()).rejects.toThrow(MARKER);

  for (const name of ['run hotel', 'run visa', 'compensate hotel']) {
    expect(lineage(sdk, sdk.spans(name)[0])).toEqual(['test', 'start trip', name]);
  }
  await expect
    .poll(() => sdk.values('ds.saga.duration', { 'ds.saga.outcome': 'compensated' }), {
      timeout: 60_000,
    })
    .toEqual([1]);
  expect(await sdk.exported()).not.toContain(MARKER);
});

it('transactions, cache loads, commands and shard moves are spans without user data', async () => {
  const sdk = startSdk();
  const telemetry = startTelemetry();
  const db = closeLater(await openTransactions({ store: new MemoryStore(), encoding: 'json' }));
  const events = closeLater(await openEventStore({ store: new MemoryStore() }));
  const account = aggregate('account', {
    initialState: {},
    decide: () => ({ type: 'opened', owner: MARKER }),
    evolve: (state) => state,
  });
  const a = closeLater(await openKv({ store: new MemoryStore() }));
  const b = closeLater(await openKv({ store: new MemoryStore() }));
  const shop = closeLater(await openSharded({ name: 'shop', map: a, shards: { a, b } }));
  const cache = new Cache({ maxEntries: 10 });

  await sdk.inSpan(async () => {
    await db.serial((tx) => tx.put(MARKER, MARKER));
    await events.execute(account, MARKER, {});
    await expect(cache.fetch(MARKER, () => Promise.reject(new Error(MARKER)))).rejects.toThrow(
      MARKER,
    );
    await textKv(shop).put(MARKER, MARKER);
    await shop.move({ gte: MARKER }, 'b');
  });

  for (const name of ['transaction', 'command account', 'cache load', 'shard move']) {
    expect(lineage(sdk, sdk.spans(name)[0])).toEqual(['test', name]);
  }
  expect(sdk.spans('transaction')[0]!.attributes).toEqual({
    'ds.txn.isolation': 'serial',
    'ds.attempts': 1,
  });
  expect(await sdk.values('ds.shard.move.records', { 'ds.shard.to': 'b' })).toEqual([1]);
  expect(await sdk.values('ds.cache.load.failures')).toEqual([1]);
  expect(await sdk.exported()).not.toContain(MARKER);
  expect(new Set(Object.values(telemetry.status().errors))).toEqual(new Set([0]));
});

it('real statuses become metrics of the right type', async () => {
  const sdk = startSdk();
  const telemetry = startTelemetry();
  const network = new MemoryNetwork();
  const disk = () => ({ directory: 'data', fileSystem: new MemoryFileSystem() });
  const replicas = { cluster: 'shop', replicas: ['a', 'b'], leader: 'a' };
  const replica = async (id: string) =>
    closeLater(
      await openSingleLeader({
        ...replicas,
        bootstrap: true,
        transport: network.join(id),
        store: new MemoryStore(),
      }),
    );
  const [leader] = [await replica('a'), await replica('b')];
  await textKv(leader).put(MARKER, MARKER);
  const transport = new MemoryNetwork().join('g');
  const limiter = new RateLimiter({ limit: 1, per: 'minute' });
  limiter.decide(MARKER);
  const sources = {
    leader,
    limiter,
    transport,
    telemetry,
    gossip: closeLater(await openGossip({ cluster: 'shop', seeds: ['g'], transport })),
    lsm: closeLater(await openLsmStore(disk())),
    btree: closeLater(await openBtreeStore(disk())),
    txn: closeLater(await openTransactions({ store: new MemoryStore() })),
    cache: new Cache({ maxEntries: 10 }),
  };
  for (const [name, source] of Object.entries(sources)) telemetry.observe(name, source);
  // Last, because the work above can delay heartbeats for long enough to cause an election.
  const cluster = closeLater(await openMemoryCluster({ apply: (_store, command) => command }));
  const raft = await cluster.leader();
  await raft.propose(Uint8Array.of(1));
  telemetry.observe('raft', raft);

  const metrics = await sdk.collect();
  const typeOf = (name: string) =>
    metrics.get(`ds.${name.replace('.', '.status.')}`)?.dataPointType;
  const counters = [
    'raft.elections_started',
    'limiter.allowed',
    'transport.dropped.rejected',
    'lsm.table_bytes_read',
    'btree.pages_read',
    'txn.committed',
    'cache.removals.evicted',
    'telemetry.errors.export',
  ];
  const gauges = [
    'raft.term',
    'leader.committed',
    'leader.followers.lag',
    'gossip.members.alive',
    'lsm.snapshots',
    'lsm.pressure.debt',
    'btree.levels',
    'cache.p99_load',
  ];
  expect(counters.filter((name) => typeOf(name) !== DataPointType.SUM)).toEqual([]);
  expect(gauges.filter((name) => typeOf(name) !== DataPointType.GAUGE)).toEqual([]);
  expect(await sdk.values('ds.raft.status.role', { 'ds.state': 'leader' })).toEqual([1]);
  expect(await sdk.values('ds.raft.status.peers.match_index')).toHaveLength(
    Object.keys(raft.status().peers).length,
  );
  expect(await sdk.values('ds.raft.entries.applied')).not.toEqual([]);
  expect(sdk.spans()).toEqual([]);
  expect(await sdk.exported()).not.toContain(MARKER);
  expect(new Set(Object.values(telemetry.status().errors))).toEqual(new Set([0]));
});
