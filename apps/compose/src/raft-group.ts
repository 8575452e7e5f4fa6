/** A Raft group from its parts, as a journal needs it: a log, a state machine, and a client. */
import {
  type KvStateMachine,
  type KvStateMachineOptions,
  openKvStateMachine,
  openRaftLog,
  openRaftNode,
  RaftClient,
  type RaftNode,
  type RaftNodeOptions,
} from '@ds/raft';
import type { Host } from './host.ts';
import { NODES } from './rules.ts';

export interface Group {
  readonly machine: KvStateMachine;
  readonly member: RaftNode;
  readonly client: Pick<RaftClient, 'propose'>;
}

/** What all groups of a node share. */
export function groupOptions(host: Host, name: string): Omit<RaftNodeOptions, 'log' | 'machine'> {
  const { self, transport, clock, random, onProblem } = host;
  // A node that is not a founder starts without members, and waits until the leader adds it.
  const members = NODES.includes(self) ? NODES : [];
  const ports = { transport, clock, random, onProblem };
  return { ...ports, self, clusterId: name, name, members, heartbeatIntervalMs: 200 };
}

export async function openGroup(
  host: Host,
  name: string,
  state: KvStateMachineOptions,
): Promise<Group> {
  const { self, transport, fileSystem, clock, random, onProblem } = host;
  const ports = { transport, clock, random, onProblem };
  const identity = { self, clusterId: name };
  const directory = `${host.directory}/${name}-log`;
  const log = await openRaftLog({ ...identity, fileSystem, directory, segmentBytes: 2 ** 16 });
  const machine = await openKvStateMachine(state);
  const member = await openRaftNode({ ...groupOptions(host, name), log, machine });
  const client = new RaftClient({ ...ports, name: `${name}-client`, servers: NODES, member });
  return { machine, member, client };
}
