import { connectKv, serveKv } from '@ds/kv';
import { openPaxosKv } from '@ds/paxos';
import { openLsmStore } from '@ds/storage-lsm';
import type { Topology } from '../topology.ts';

export const paxos: Topology = {
  name: 'paxos',
  title: 'Multi-Paxos',
  summary:
    'The highest live node proposes all writes and waits for a majority, and takes over again ' +
    'when it returns. The members are fixed, so an added node is their client.',

  async open({ self, view, transport, disk }) {
    if (!view.nodes.includes(self)) {
      const kv = await connectKv({ transport, servers: view.nodes });
      return { kv, status: () => ({ role: 'client' }) };
    }
    const store = await openLsmStore(disk);
    const kv = await openPaxosKv({ transport, store, members: view.nodes, bootstrap: true });
    serveKv(kv, { transport });
    return {
      kv,
      status() {
        const { role, ballot } = kv.status();
        return { role, counters: { ballot } };
      },
    };
  },
};
