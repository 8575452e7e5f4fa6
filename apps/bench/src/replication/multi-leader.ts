/** Two leaders on the LSM engine. The target syncs each batch before it requests the next. */
import { join } from 'node:path';
import { openMultiLeader } from '@ds/replication';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { MemoryNetwork } from '@ds/transport/memory';
import type { Leaders } from './catch-up.ts';

export async function openLeaders(folder: string): Promise<Leaders> {
  const network = new MemoryNetwork();
  const open = async (id: string) => {
    const store = await openLsmStore({ fileSystem: nodeFileSystem(), directory: join(folder, id) });
    const transport = network.join(id);
    const kv = await openMultiLeader({ cluster: 'bench', transport, store, neighbors: [] });
    return { kv, transport, store };
  };
  const [source, target] = [await open('source'), await open('target')];
  return {
    write: (entries) => Promise.all(entries.map(([key, value]) => source.kv.put(key, value))),
    catchUp() {
      target.kv.setNeighbors(['source']);
      return target.kv.sync();
    },
    count: async () => target.kv.status().keys,
    async close() {
      for (const { kv, transport, store } of [source, target]) {
        for (const part of [kv, transport, store]) await part.close();
      }
    },
  };
}
