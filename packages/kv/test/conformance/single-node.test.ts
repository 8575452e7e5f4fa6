import { SimDisk, seededRandom } from '@ds/sim';
import type { FileSystem, KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { describe, it } from 'vitest';
import { kvConformance } from '../../src/conformance.ts';
import { type Guarantees, openKv } from '../../src/index.ts';

const guarantees: Guarantees = {
  reads: ['linearizable', 'session', 'stale'],
  acks: ['quorum', 'all', 'one'],
  atomic: 'store',
  conflicts: 'none',
  conditions: true,
  watch: true,
  maxKeyBytes: 1024,
  maxBatchBytes: 1024 * 1024,
  maxBatchWrites: 1000,
};

type OpenEngine = (disk: SimDisk, previous?: KeyValueStore) => Promise<KeyValueStore>;

const onDisk =
  (
    open: (options: {
      directory: string;
      fileSystem: FileSystem;
      logPreallocateBytes: number;
    }) => Promise<KeyValueStore>,
  ): OpenEngine =>
  async (disk, previous) => {
    await previous?.close();
    return open({ directory: 'kv', fileSystem: disk.fileSystem(), logPreallocateBytes: 32 * 1024 });
  };

const engines: Record<string, OpenEngine> = {
  memory: async (_, previous) => previous ?? new MemoryStore(),
  'an LSM tree': onDisk(openLsmStore),
  'a B+tree': onDisk(openBtreeStore),
};

for (const [name, openEngine] of Object.entries(engines)) {
  kvConformance({ describe, it }, `openKv on ${name}`, {
    guarantees,
    async open() {
      const disk = new SimDisk({ random: seededRandom(1) });
      let store = await openEngine(disk);
      let kv = await openKv({ store });
      return {
        kv,
        async reopen() {
          await kv.close();
          store = await openEngine(disk, store);
          kv = await openKv({ store });
          return kv;
        },
        async close() {
          await kv.close();
          await store.close();
        },
      };
    },
  });
}
