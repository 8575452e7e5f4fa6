import { allToAll, openMultiLeader } from '@ds/replication';
import { openLsmStore } from '@ds/storage-lsm';
import type { Topology } from '../topology.ts';

export const multiLeader: Topology = {
  name: 'multi-leader',
  title: 'Multi-leader',
  summary:
    'Every node acknowledges writes alone, also when cut off, and replicates them afterwards. ' +
    'Reads can be stale. Concurrent writes become siblings, which the cart merges.',

  async open({ self, view, transport, disk }) {
    const store = await openLsmStore(disk);
    const kv = await openMultiLeader({
      cluster: 'carts',
      transport,
      store,
      // A link works both ways, so an added node joins by listing the others.
      neighbors: allToAll([...new Set([...view.nodes, self])], self),
      conflicts: 'siblings',
    });
    return { kv, status: () => ({ role: 'leader' }) };
  },
};
