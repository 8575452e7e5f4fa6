/** One `Kv` group of `createRaftGroups`, which has no backup. */
import { createRaftGroups, type RaftGroups, type RaftGroupsOptions } from '@ds/raft/kv';
import { forceNewReplica } from '@ds/raft/server';
import type { NodeEnvironment } from '@ds/sim';
import { openLsmStore } from '@ds/storage-lsm';
import {
  DATA,
  type Entrance,
  HEARTBEAT_INTERVAL_MS,
  membersOf,
  SEGMENT_BYTES,
  type StartOptions,
} from './entrance.ts';

const decoder = new TextDecoder();

export const openStore: RaftGroupsOptions['openStore'] = (location) =>
  openLsmStore({ ...location, memtableBytes: 65_536, logPreallocateBytes: 4_096 });

export function groupsOf(host: NodeEnvironment, { onProblem }: StartOptions): RaftGroups {
  const { transport, fileSystem, clock, random } = host;
  return createRaftGroups({
    ...{ transport, fileSystem, clock, random, openStore },
    clusterId: 'shop',
    directory: 'groups',
    heartbeatIntervalMs: HEARTBEAT_INTERVAL_MS,
    segmentBytes: SEGMENT_BYTES,
    onProblem: (problem) => onProblem(problem, DATA),
  });
}

export function forceGroup(
  { self, fileSystem, random }: NodeEnvironment,
  name: string,
): Promise<unknown> {
  return forceNewReplica({
    ...{ self, fileSystem, random, openStore },
    clusterId: `shop/${name}`,
    directory: `groups/${name}`,
    segmentBytes: SEGMENT_BYTES,
  });
}

export const entrance: Entrance = {
  groups: [DATA],
  force: forceGroup,

  async start(host, options) {
    const groups = groupsOf(host, options);
    const members = membersOf(host.self, options.founders);
    const { kv, node } = await groups.open(DATA, { members, ...options.init });
    return {
      status: () => node.status(),
      write: (id) => kv.put(String(id), ''),
      read: async () => (await kv.range({})).entries.map(({ key }) => Number(decoder.decode(key))),
      add: (id) => node.changeMembers([{ type: 'voter', id }]),
      remove: (id) => node.changeMembers([{ type: 'remove', id }]),
      close: () => groups.close(),
    };
  },
};
