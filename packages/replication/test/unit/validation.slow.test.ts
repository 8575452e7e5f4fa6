import { systemClock } from '@ds/clock';
import { gCounter } from '@ds/crdt';
import { byteStore } from '@ds/internal';
import { sweepValidation } from '@ds/internal/sweep';
import { openJournal } from '@ds/journal';
import { openKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import * as exported from '../../src/index.ts';

const options = (): exported.LeaderlessOptions => ({
  cluster: 'shop',
  transport: new MemoryNetwork().join('a'),
  store: new MemoryStore(),
  view: { epoch: 1, nodes: ['a'] },
  bootstrap: true,
  clock: systemClock,
  random: Math.random,
  name: 'carts',
  replicas: 1,
  readQuorum: 1,
  writeQuorum: 1,
  conflicts: 'siblings',
  isAlive: () => true,
  timeoutMs: 10_000,
  antiEntropyIntervalMs: 1000,
  maxHintBytes: 1000,
  maxSiblings: 8,
  maxClockOffsetMs: 1000,
});

sweepValidation(exported, {
  captureChanges: {
    args: async () => [
      {
        source: { async *changes() {} },
        journal: await openJournal({ store: new MemoryStore() }),
        stream: 'changes',
        signal: new AbortController().signal,
      },
    ],
    anyKey: ['0.source'],
  },
  decodeChange: {
    args: () => [{ type: 'current', data: {}, metadata: { cursor: 'c1.1.1.1.-.h' } }],
    anyKey: ['0', '0.data', '0.metadata'],
  },
  allToAll: { args: () => [['a', 'b'], 'a'] },
  ring: { args: () => [['a', 'b'], 'a'] },
  star: { args: () => [['a', 'b'], 'a'] },
  openMultiLeader: {
    args: () => [
      {
        cluster: 'shop',
        transport: new MemoryNetwork().join('a'),
        store: new MemoryStore(),
        neighbors: [],
        conflicts: 'siblings' as const,
        home: () => undefined,
        name: 'carts',
        maxLogBytes: 1000,
        maxSiblings: 8,
        maxClockOffsetMs: 1000,
        timeoutMs: 10_000,
        clock: systemClock,
        random: Math.random,
      },
    ],
    anyKey: ['0.clock'],
    close: (kv: exported.MultiLeader) => kv.close(),
    methods: {
      setNeighbors: { args: () => [['b']] },
      sync: { args: () => [{ signal: new AbortController().signal }] },
      removeLeader: { args: () => ['b'] },
    },
  },
  crdtMerge: { args: () => [gCounter], anyKey: ['0', '0.mutators'] },
  openSingleLeader: {
    args: () => [
      {
        cluster: 'shop',
        transport: new MemoryNetwork().join('a'),
        store: new MemoryStore(),
        replicas: ['a'],
        bootstrap: true,
        mode: 'semi-synchronous',
        writeQuorum: 1,
        leader: 'a',
        name: 'db',
        maxLogBytes: 2 ** 20,
        timeoutMs: 10_000,
        clock: systemClock,
        random: Math.random,
      },
    ],
    anyKey: ['0.clock'],
    close: (kv: exported.SingleLeader) => kv.close(),
    methods: {
      promote: { args: () => [{ force: false, signal: new AbortController().signal }] },
      lead: { args: () => [{ token: 1, signal: AbortSignal.abort() }], anyKey: ['0'] },
    },
  },
  openChain: {
    args: async () => [
      {
        cluster: 'shop',
        transport: new MemoryNetwork().join('a'),
        store: new MemoryStore(),
        authority: await openKv({ store: new MemoryStore() }),
        nodes: ['a'],
        viewKey: 'view',
        leaseMs: 1000,
        maxClockDrift: 0.01,
        failureTimeoutMs: 2000,
        minNodes: 1,
        maxLogBytes: 2 ** 20,
        timeoutMs: 2000,
        name: 'carts',
        random: Math.random,
      },
    ],
    anyKey: ['0.authority', '0.authority.guarantees'],
    close: (kv: exported.Chain) => kv.close(),
    methods: {
      addNode: { args: () => ['a', { signal: new AbortController().signal }] },
      cancelAddNode: { args: () => ['b', { signal: new AbortController().signal }] },
      removeNode: { args: () => ['b', { signal: new AbortController().signal }] },
    },
  },
  openLeaderless: {
    args: () => [options()],
    anyKey: ['0.clock'],
    close: (kv: exported.Leaderless) => kv.close(),
    methods: {
      setView: {
        args: () => [
          { epoch: 1, nodes: ['a'] },
          { signal: new AbortController().signal, acceptDataLoss: false },
        ],
      },
      cancelViewChange: { args: () => [{ signal: new AbortController().signal }] },
      lostWrites: { args: () => [{ signal: new AbortController().signal }] },
    },
  },
});

const three = { replicas: 3, view: { epoch: 1, nodes: ['a', 'b', 'c'] } };

it.each([
  ['quorums that do not overlap', { ...three, readQuorum: 1, writeQuorum: 2 }],
  ['a quorum above the replicas', { ...three, writeQuorum: 4 }],
  ['fewer nodes than replicas', { replicas: 2, writeQuorum: 2 }],
  ['a node listed twice', { view: { epoch: 1, nodes: ['a', 'a'] } }],
])('rejects %s', async (_, overrides) => {
  await expect(exported.openLeaderless({ ...options(), ...overrides })).rejects.toThrow(RangeError);
});

it('leaves an engine with other data unchanged', async () => {
  const given = options();
  const entry = { key: Uint8Array.of(1), value: Uint8Array.of(2) };
  await byteStore(given.store).write([{ type: 'put', ...entry }]);
  await expect(exported.openLeaderless(given)).rejects.toMatchObject({ code: 'KV_REJECTED' });
  expect([...byteStore(given.store).range()]).toEqual([entry]);
});
