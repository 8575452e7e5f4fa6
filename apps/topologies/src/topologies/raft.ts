import { openCoordinationMachine } from '@ds/raft/coordination';
import { createRaftKv } from '@ds/raft/kv';
import { openReplica } from '@ds/raft/server';
import { openLsmStore } from '@ds/storage-lsm';
import type { Topology } from '../topology.ts';

export const raft: Topology = {
  name: 'raft',
  title: 'Raft',
  summary:
    'An elected leader orders all writes and waits for a majority. ' +
    'Writes pause during an election, and a minority cannot write.',

  async open({ self, view, transport, disk }) {
    const { node, machine } = await openReplica({
      self,
      clusterId: 'carts',
      ...disk,
      openStore: openLsmStore,
      openMachine: (store) => openCoordinationMachine({ store }),
      raft: { transport, members: view.nodes.includes(self) ? view.nodes : [], bootstrap: true },
    });
    return {
      kv: createRaftKv({ node, machine, transport }),
      grow: (id) => node.changeMembers([{ type: 'voter', id }]),
      status() {
        const { role, term } = node.status();
        return { role, counters: { term } };
      },
    };
  },
};
