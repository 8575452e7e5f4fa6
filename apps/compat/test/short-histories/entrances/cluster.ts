/** A member of `@ds/cluster`, which writes to the cluster's own keys. */
import { openSimulatedMember } from '@ds/cluster/sim';
import { forceNewReplica } from '@ds/raft/server';
// @boundaries-ignore the public restore takes no file system
import { restoreClusterFrom } from '../../../../../packages/cluster/src/operator/backup/restore-cluster.ts';
import { DATA, type Entrance, SEGMENT_BYTES } from './entrance.ts';
import { openStore } from './groups.ts';

/** Those of `openSimulatedMember`. */
const NAME = 'simulated';
const DIRECTORY = 'cluster';

export const entrance: Entrance = {
  groups: [DATA],

  async start(host, { founders, init, onProblem }) {
    const cluster = await openSimulatedMember(host, {
      // A member that joins lists the current members and itself.
      members: [...new Set([...founders, host.self])],
      ...init,
      onProblem: (problem) => onProblem(problem, DATA),
    });
    return {
      status: () => cluster.status().raft,
      write: (id) => cluster.put(`order/${id}`, id),
      read: async () => (await cluster.entries('order/')).map(({ value }) => value as number),
      backup: () => cluster.backup(),
      add: (id) => cluster.add(id),
      remove: (id) => cluster.remove(id),
      close: () => cluster.close(),
    };
  },

  force: ({ self, fileSystem, random }) =>
    forceNewReplica({
      ...{ self, fileSystem, random, openStore },
      clusterId: NAME,
      directory: DIRECTORY,
      segmentBytes: SEGMENT_BYTES,
    }),

  restore({ self, fileSystem, random, clock }, backup, members) {
    const options = { file: 'backup', name: NAME, directory: DIRECTORY, self, members };
    return restoreClusterFrom(() => backup, fileSystem, options, { random, clock });
  },
};
