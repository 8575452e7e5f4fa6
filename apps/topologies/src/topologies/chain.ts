import { openChain } from '@ds/replication';
import { openLsmStore } from '@ds/storage-lsm';
import { LEASE_MS, openAuthority } from '../node/coordination.ts';
import type { Topology } from '../topology.ts';

export const chain: Topology = {
  name: 'chain',
  title: 'Chain',
  summary:
    'Writes pass from the head to the tail, and every node serves linearizable reads. Any failure ' +
    'pauses writes until a Raft group on the same nodes has removed the failed node.',

  async open(context) {
    const { view, transport, disk } = context;
    const store = await openLsmStore(disk);
    const kv = await openChain({
      cluster: 'carts',
      transport,
      store,
      authority: await openAuthority(context),
      nodes: view.nodes,
      leaseMs: LEASE_MS,
    });
    return {
      kv,
      grow: (id) => kv.addNode(id),
      status() {
        const { role, epoch } = kv.status();
        return { role, counters: { epoch } };
      },
    };
  },
};
