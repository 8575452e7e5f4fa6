import { openSingleLeader } from '@ds/replication';
import { openLsmStore } from '@ds/storage-lsm';
import { campaign } from '../node/coordination.ts';
import type { Topology } from '../topology.ts';

export const asynchronous: Topology = {
  name: 'asynchronous',
  title: 'Single leader, async',
  summary:
    'The leader waits for no follower. Cut off, it acknowledges writes until its lease ends. ' +
    'The failover discards them, and the former leader lists them when it returns.',

  async open(context) {
    const { self, view, transport, disk } = context;
    const store = await openLsmStore(disk);
    const kv = await openSingleLeader({
      cluster: 'carts',
      bootstrap: true,
      transport,
      store,
      replicas: view.nodes,
      mode: 'asynchronous',
    });
    await campaign(context, (lock) => kv.lead(lock));
    return {
      kv,
      lostWrites: () => kv.lostWrites(),
      status() {
        const { role, epoch, replicas, lostWrites: lost } = kv.status();
        return { role: replicas.includes(self) ? role : 'read replica', counters: { epoch, lost } };
      },
    };
  },
};
