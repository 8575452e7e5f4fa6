import { type Guarantees, type Kv, openKv } from '@ds/kv';
import { kvConformance } from '@ds/kv/conformance';
import { MemoryStore } from '@ds/storage/memory';
import { describe, it } from 'vitest';
import { openSharded, type ShardedOptions } from '../../src/index.ts';

const node = (): Promise<Kv> => openKv({ store: new MemoryStore() });

/** A store without linearizable reads, which gets a fixed map. */
async function weakNode(): Promise<Kv> {
  const kv = await node();
  return { ...kv, guarantees: { ...kv.guarantees, reads: ['session', 'stale'] } };
}

const guarantees: Guarantees = {
  reads: ['linearizable', 'session', 'stale'],
  acks: ['quorum', 'all', 'one'],
  atomic: 'shard',
  conflicts: 'none',
  conditions: true,
  watch: true,
  maxKeyBytes: 1022,
  maxBatchBytes: 1024 * 1024 - 24_512,
  maxBatchWrites: 1000,
};
const fixed: Guarantees = {
  ...guarantees,
  reads: ['session', 'stale'],
  maxBatchBytes: 1024 * 1024 - 2000,
};

const byHash: Partial<ShardedOptions> = {
  by: 'hash',
  slots: 8,
  partitionKey: (key) => key.subarray(0, 1),
};
const byRange: Partial<ShardedOptions> = { splitAt: ['m', 'x'] };

for (const [name, layout, open, expected] of [
  ['by range', byRange, node, guarantees],
  ['by hash', byHash, node, guarantees],
  ['by hash with a fixed map', byHash, weakNode, fixed],
] as const) {
  kvConformance({ describe, it }, `openSharded ${name}`, {
    guarantees: expected,
    shards: ['a', 'n'],
    async open() {
      const [map, a, b, c] = [await node(), await open(), await open(), await open()];
      const router = () => openSharded({ name: 'test', map, shards: { a, b, c }, ...layout });
      const routers = await Promise.all([router(), router()]);
      return {
        kv: routers[0]!,
        others: [routers[1]!],
        async settle() {},
        async reopen() {
          await routers[0]!.close();
          routers[0] = await router();
          return routers[0];
        },
        async close() {
          for (const kv of [...routers, map, a, b, c]) await kv.close();
        },
      };
    },
  });
}
