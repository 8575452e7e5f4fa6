import { connectKv, serveKv } from '@ds/kv';
import { openSingleLeader } from '@ds/replication';
import { openLsmStore } from '@ds/storage-lsm';
import { openRouter } from '../node/router.ts';
import type { Topology } from '../topology.ts';

export const shardedSynchronous: Topology = {
  name: 'sharded-synchronous',
  title: 'Sharded single leader, sync',
  summary:
    'Each shard has a fixed leader and one synchronous follower, so no node holds all data. ' +
    'A shard stops while either is unreachable, and the other shards keep working.',
  isSharded: true,

  async open(context) {
    const { self, view, transport, disk } = context;
    return openRouter(context, async (name, index) => {
      const replicas = [index, index + 1].map((i) => view.nodes[i % view.nodes.length]!);
      if (!replicas.includes(self)) {
        return { kv: await connectKv({ transport, name, servers: replicas }) };
      }
      const store = await openLsmStore({ ...disk, directory: `${disk.directory}-${name}` });
      const kv = await openSingleLeader({
        cluster: name,
        bootstrap: true,
        name: `log-${name}`,
        transport,
        store,
        replicas,
        leader: replicas[0]!,
        mode: 'synchronous',
      });
      serveKv(kv, { transport, name });
      return { kv, role: () => kv.status().role };
    });
  },
};
