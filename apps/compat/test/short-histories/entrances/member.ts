/** `openRaftMember`, without a ring. */
import {
  backupRaftMember,
  forceNewCluster,
  openRaftLog,
  openRaftMember,
  restoreRaftBackup,
} from '@ds/raft';
import type { Ring, RingOptions } from '@ds/raft/ring';
import type { NodeEnvironment } from '@ds/sim';
import {
  DATA,
  type Entrance,
  HEARTBEAT_INTERVAL_MS,
  membersOf,
  type Program,
  SEGMENT_BYTES,
  type StartOptions,
} from './entrance.ts';

/** The options that a member and a ring share. */
export function optionsOf(
  host: NodeEnvironment,
  options: StartOptions,
  group: string,
): RingOptions & { readonly bootstrap?: boolean | undefined } {
  const { self, transport, fileSystem, clock, random } = host;
  return {
    ...{ transport, fileSystem, clock, random },
    directory: group,
    members: membersOf(self, options.founders),
    ...options.init,
    heartbeatIntervalMs: HEARTBEAT_INTERVAL_MS,
    segmentBytes: SEGMENT_BYTES,
    onProblem: (problem: string) => options.onProblem(problem, group),
  };
}

export async function startMember(
  host: NodeEnvironment,
  options: StartOptions,
  ring?: Ring,
): Promise<Program> {
  const member = await openRaftMember({
    ...optionsOf(host, options, DATA),
    ...(ring && { ring }),
    initial: { ids: [] as number[] },
    execute: (state, id: number) => void state.ids.push(id),
  });
  return {
    status: () => member.status(),
    write: (id) => member.propose(id),
    read: async () => (await member.query()).ids,
    backup: () => backupRaftMember(member),
    add: (id) => member.node.changeMembers([{ type: 'voter', id }]),
    remove: (id) => member.node.changeMembers([{ type: 'remove', id }]),
    close: () => member.close(),
  };
}

export const entrance: Entrance = {
  groups: [DATA],
  start: startMember,

  async force({ self, fileSystem, random }, group) {
    const clusterId = group === DATA ? 'raft' : group;
    const location = { fileSystem, directory: `${group}/log`, segmentBytes: SEGMENT_BYTES };
    const log = await openRaftLog({ ...location, self, clusterId });
    await forceNewCluster({ log, self, random });
    await log.close();
  },

  restore: ({ self, fileSystem, clock, random }, backup, members) =>
    restoreRaftBackup({
      ...{ self, members, fileSystem, clock, random },
      read: () => backup,
      directory: DATA,
    }),
};
