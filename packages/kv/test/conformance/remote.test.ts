import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, it } from 'vitest';
import { kvConformance } from '../../src/conformance.ts';
import { connectKv, openKv, serveKv } from '../../src/index.ts';

const { guarantees, close } = await openKv({ store: new MemoryStore() });
await close();

kvConformance({ describe, it }, 'connectKv, with small messages', {
  guarantees: { ...guarantees, maxBatchWrites: 236, maxBatchBytes: 52_864 },
  async open() {
    const network = new MemoryNetwork({ maxMessageBytes: 65_536 });
    const store = await openKv({ store: new MemoryStore() });
    const server = serveKv(store, { transport: network.join('server') });
    const connect = (self: string) =>
      connectKv({ transport: network.join(self), servers: ['server'] });
    const [kv, other] = await Promise.all([connect('one'), connect('two')]);
    const close = async () => {
      await Promise.all([kv.close(), other.close()]);
      server.close();
      await store.close();
    };
    return { kv, others: [other], settle: async () => {}, close };
  },
});
