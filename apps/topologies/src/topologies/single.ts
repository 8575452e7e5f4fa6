import { connectKv, openKv, serveKv } from '@ds/kv';
import { openLsmStore } from '@ds/storage-lsm';
import type { Topology } from '../topology.ts';

export const single: Topology = {
  name: 'single',
  title: 'Single node',
  summary:
    'One node holds all data and the others are its clients. ' +
    'Always consistent, but unavailable to any node that cannot reach it.',

  async open({ self, view, transport, disk }) {
    const server = view.nodes[0]!;
    if (self !== server) {
      const kv = await connectKv({ transport, servers: [server] });
      return { kv, status: () => ({ role: 'client' }) };
    }
    const kv = await openKv({ store: await openLsmStore(disk) });
    serveKv(kv, { transport });
    return { kv, status: () => ({ role: 'server' }) };
  },
};
