import { systemClock } from '@ds/clock';
import { sweepValidation } from '@ds/internal/sweep';
import { openKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { nextStep } from '../../src/balancer/policy.ts';
import * as exported from '../../src/index.ts';

/** The methods are inherited, so that the sweep treats the store as one value. */
const node = async () => Object.create(await openKv({ store: new MemoryStore() }));

const exportedAndInternals = { ...exported, nextStep };
sweepValidation(exportedAndInternals, {
  ShardError: 'an error class',
  openIndexed: {
    args: async () => [
      await node(),
      { indexes: { all: { scope: 'local', keys: () => [1] } }, name: 'shop', timeoutMs: 10_000 },
    ],
    anyKey: ['0', '1.indexes'],
    close: (kv: exported.IndexedKv) => kv.close(),
    methods: { index: { args: () => ['all'] } },
  },
  SpreadCounter: {
    args: async () => [await node(), 'likes', { parts: 4, random: Math.random }],
    anyKey: ['0'],
    methods: { get: { args: () => [{ signal: new AbortController().signal }] } },
  },
  nextStep: {
    args: () => [
      {
        shards: [{ id: 'a', state: 'active' }],
        ranges: [{ start: new Uint8Array(0), shard: 'a' }],
      },
      [{ key: Uint8Array.of(1), weight: 1 }],
      { samples: [{ key: Uint8Array.of(1), weight: 1 }], observedMs: 1 },
      {
        startRatio: 1.5,
        stopRatio: 1.2,
        minRequestsPerSecond: 1,
        minBytes: 1,
        merge: true,
        started: ['load'],
      },
    ],
    anyKey: ['0', '0.shards.0', '0.ranges.0', '1.0', '2', '2.samples.0'],
  },
  rebuildMap: {
    async args() {
      const options = { name: 'shop', map: await node(), shards: { a: await node() } };
      await (await exported.openSharded(options)).close();
      return [{ ...options, acceptDataLoss: true }];
    },
    anyKey: ['0.map', '0.shards', '0.shards.a'],
  },
  openSharded: {
    args: async () => [
      {
        name: 'shop',
        map: await node(),
        shards: { a: await node(), b: await node() },
        by: 'range',
        splitAt: ['m'],
        partitionKey: (key: Uint8Array) => key,
        connect: node,
        pieceBytes: 1000,
        maxMoveBytesPerSecond: 1e9,
        timeoutMs: 10_000,
        clock: Object.create(systemClock),
        watermarkIntervalMs: 500,
        random: Math.random,
      },
    ],
    anyKey: ['0.map', '0.shards', '0.shards.a', '0.shards.b', '0.clock'],
    close: (kv: exported.ShardedKv) => kv.close(),
    methods: {
      balance: { args: () => [{ dryRun: true, maxSteps: 1 }] },
      startBalancer: { args: () => [{ intervalMs: 1000 }] },
      cancelChange: { args: () => [{ signal: new AbortController().signal }] },
      clearLostWrites: { args: () => [{ signal: new AbortController().signal }] },
      moveMap: { args: () => ['a', { address: 'host', acceptDataLoss: true }] },
      shardOf: { args: () => ['key'] },
      map: { args: () => [{ signal: new AbortController().signal }] },
    },
  },
});
