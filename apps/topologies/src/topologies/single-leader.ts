import { openSingleLeader } from '@ds/replication';
import { openLsmStore } from '@ds/storage-lsm';
import { campaign } from '../node/coordination.ts';
import type { Topology } from '../topology.ts';

export const singleLeader: Topology = {
  name: 'single-leader',
  title: 'Single leader',
  summary:
    'The holder of a lock leads, and waits for one of two followers. Writes pause until a dead ' +
    "leader's lease has expired. An added node is an asynchronous read replica.",

  async open(context) {
    const { self, view, transport, disk } = context;
    const store = await openLsmStore(disk);
    const kv = await openSingleLeader({
      cluster: 'carts',
      bootstrap: true,
      transport,
      store,
      replicas: view.nodes,
    });
    await campaign(context, (lock) => kv.lead(lock));
    return {
      kv,
      status() {
        const { role, epoch, replicas } = kv.status();
        return { role: replicas.includes(self) ? role : 'read replica', counters: { epoch } };
      },
    };
  },
};
