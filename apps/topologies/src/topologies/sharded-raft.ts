import { connectKv, serveKv } from '@ds/kv';
import { createRaftGroups } from '@ds/raft/kv';
import { openLsmStore } from '@ds/storage-lsm';
import { openRouter } from '../node/router.ts';
import type { Topology } from '../topology.ts';

export const shardedRaft: Topology = {
  name: 'sharded-raft',
  title: 'Sharded Raft',
  summary:
    'Each shard is a Raft group with its own leader, and every node routes requests. ' +
    'A crash pauses only the shards that the node led. Slots move while they are served.',
  isSharded: true,
  hasBank: true,

  async open(context) {
    const { self, view, transport, disk } = context;
    const groups = createRaftGroups({
      clusterId: 'carts',
      bootstrap: true,
      transport,
      ...disk,
      openStore: openLsmStore,
    });
    return openRouter(context, async (name) => {
      if (!view.nodes.includes(self)) {
        return { kv: await connectKv({ transport, name, servers: view.nodes }) };
      }
      const { kv, node } = await groups.open(name, { members: view.nodes });
      serveKv(kv, { transport, name });
      return { kv, role: () => node.status().role };
    });
  },
};
