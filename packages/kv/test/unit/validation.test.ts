import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ManualClock } from '@ds/clock/memory';
import { sweepValidation } from '@ds/internal/sweep';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { afterAll, beforeAll } from 'vitest';
import * as etcd from '../../src/etcd.ts';
import * as exported from '../../src/index.ts';
import { decodeStored, isReservedKey, peekStored } from '../../src/intents/format.ts';
import * as intents from '../../src/intents.ts';
import * as postgres from '../../src/postgres.ts';
import { createRemoteKv } from '../../src/remote/connect-kv.ts';

/** A class instance, so that the sweep replaces the store as a whole and not member by member. */
const open = async () =>
  Object.assign(new (class Store {})(), await exported.openKv({ store: new MemoryStore() }));
const close = (kv: exported.Kv) => kv.close();
const call = () => ({
  bookmark: new exported.Bookmark(),
  fence: [],
  signal: new AbortController().signal,
});
const read = () => ({ ...call(), consistency: 'stale' });
const write = () => ({ ...call(), ack: 'one' });
const methods = {
  get: { args: () => ['a', read()] },
  range: { args: () => [{ prefix: 'a', gt: 'a', lte: 'b', limit: 2, reverse: true }, read()] },
  put: { args: () => ['a', 'one', write()] },
  delete: { args: () => ['b', { ...write(), if: 'absent' }] },
  batch: { args: () => [[{ type: 'put', key: 'a', value: 'one' }], write()] },
};
const random = () => 0.5;
const endpoint = (network: MemoryNetwork, self: string) => {
  return { transport: network.join(self), name: 'kv', clock: new ManualClock(), random };
};
const client = async () => {
  const network = new MemoryNetwork();
  exported.serveKv(await open(), endpoint(network, 'a'));
  return { ...endpoint(network, 'b'), servers: ['a'], timeoutMs: 1000 };
};
/** The first call is the valid one, which must not time out. Some mutations wait for the timeout. */
let connects = 0;
const connectTimeoutMs = () => (connects++ === 0 ? 20_000 : 200);

const exportedAndInternals = { ...exported, createRemoteKv };
sweepValidation(exportedAndInternals, {
  serveKv: {
    args: async () => [await open(), endpoint(new MemoryNetwork(), 'a')],
    anyKey: ['0'],
    close: (server: exported.KvServer) => server.close(),
  },
  connectKv: {
    args: async () => [
      {
        ...(await client()),
        clock: undefined,
        timeoutMs: connectTimeoutMs(),
        signal: call().signal,
      },
    ],
    close,
  },
  createRemoteKv: {
    args: async () => [{ ...(await client()), guarantees: (await open()).guarantees }],
    close,
  },
  KvError: 'constructed only by stores',
  Bookmark: {
    args: () => [''],
    methods: {
      merge: { args: () => [new exported.Bookmark()] },
      forget: { args: () => ['store', 'n1', { epoch: 1, position: 2 }], anyKey: ['2'] },
      positions: { args: () => ['store'] },
      advance: { args: () => ['store', 'n1', { epoch: 1, position: 2 }], anyKey: ['2'] },
    },
  },
  createKv: {
    anyKey: ['0'],
    args: async () => {
      const { guarantees, get, range, watch, close } = await open();
      return [{ guarantees, get, range, write: async () => '1', watch, close }];
    },
  },
  openKv: {
    args: () => [{ store: new MemoryStore(), timeoutMs: 1000, clock: new ManualClock(), random }],
    close,
    methods,
  },
  textKv: { args: async () => [await open()], anyKey: ['0'], close, methods },
  jsonKv: { args: async () => [await open()], anyKey: ['0'], close },
  codecKv: {
    args: async () => [await open(), { encode: String, decode: String }],
    anyKey: ['0', '1'],
    close,
  },
  update: {
    args: async () => [await open(), 'a', () => 'one', { ...read(), ...write(), timeoutMs: 9 }],
    anyKey: ['0'],
  },
  scan: {
    call: (...args: Parameters<typeof exported.scan>) => exported.scan(...args).next(),
    args: async () => [await open(), { prefix: 'a', limit: 2 }, read()],
    anyKey: ['0'],
  },
  expectGuarantees: {
    args: async () => [await open(), { reads: ['stale'], conflicts: 'none', maxKeyBytes: 9 }],
    anyKey: ['0'],
  },
  DiskSpace: {
    args: () => [{ store: new MemoryStore(), clock: new ManualClock(), onChange() {} }],
  },
  WatchHub: { args: () => [{ list: () => ({ entries: [], more: false }), maxBufferedBytes: 9 }] },
});

sweepValidation(postgres, {
  openPostgresKv: {
    call: (...args: Parameters<typeof postgres.openPostgresKv>) =>
      postgres.openPostgresKv(...args).catch((error: exported.KvError) => {
        if (error.code !== 'KV_UNAVAILABLE') throw error;
      }),
    anyKey: ['0.pool'],
    args: () => {
      const pool = { connect: () => Promise.reject(new Error('no server')) };
      return [{ pool, schema: 'a', timeoutMs: 1000, pollIntervalMs: 9, retainedRevisions: 9 }];
    },
  },
});

/** Answers the handshake of an etcd client. */
const gateway = createServer((_, response) =>
  response.end('{"header":{"cluster_id":"10","revision":"1"},"token":"t"}'),
);
beforeAll(() => once(gateway.listen(0, '127.0.0.1'), 'listening').then(() => {}));
afterAll(() => void gateway.close());

sweepValidation(etcd, {
  connectEtcdKv: {
    args: () => [
      {
        endpoints: [`http://127.0.0.1:${(gateway.address() as AddressInfo).port}`],
        prefix: 'a/',
        timeoutMs: 10_000,
        maxTxnOps: 128,
        maxRequestBytes: 1_000_000,
      },
    ],
    close: (kv: exported.Kv) => kv.close(),
  },
});

const stored = () => [Uint8Array.of(1), Uint8Array.of(2)];

const intentsAndInternals = { ...intents, decodeStored, peekStored, isReservedKey };
sweepValidation(intentsAndInternals, {
  committedEvents: { args: () => [[]] },
  decodeStored: { args: stored },
  peekStored: { args: stored },
  isReservedKey: { args: () => [Uint8Array.of(1)] },
});
