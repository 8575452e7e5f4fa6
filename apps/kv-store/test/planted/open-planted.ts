/** Opens a node like open-kv-node.ts, with one component replaced by a mutant. */
import {
  openRaftLog,
  openRaftNode,
  type RaftLog,
  type RaftNode,
  type StateMachine,
} from '@ds/raft';
import { type CoordinationMachine, openCoordinationMachine } from '@ds/raft/coordination';
import { KvNode } from '../../src/node/kv-node.ts';
import { openEngine } from '../../src/node/open-engine.ts';
import type { OpenKvNodeOptions } from '../../src/node/open-kv-node.ts';

export interface Exchanged {
  readonly log?: (log: RaftLog) => RaftLog;
  readonly machine?: (machine: CoordinationMachine) => StateMachine;
  readonly raft?: (raft: RaftNode) => RaftNode;
}

export async function openPlanted(
  {
    self,
    members,
    clusterId,
    transport,
    clock,
    random = Math.random,
    ...options
  }: OpenKvNodeOptions,
  exchanged: Exchanged,
): Promise<KvNode> {
  const { fileSystem, directory, segmentBytes = 2 ** 20 } = options;
  const same = <T>(part: T): T => part;
  const { log: planLog = same, machine: planMachine = same, raft: planRaft = same } = exchanged;
  const store = await openEngine({ fileSystem, directory: `${directory}/store` }, options.store);
  const identity = { self, clusterId };
  const log = await openRaftLog({
    fileSystem,
    directory: `${directory}/raft`,
    ...identity,
    segmentBytes,
  });
  const maxKeyBytes = Math.min(1_024, store.maxKeyBytes - 10);
  const machine = await openCoordinationMachine({ store, maxKeyBytes });
  const raft = await openRaftNode({
    ...options.raft,
    ...identity,
    members,
    transport,
    clock,
    random,
    log: planLog(log),
    machine: planMachine(machine),
  });
  const parts = { node: planRaft(raft), machine, store, transport, clock, random };
  return new KvNode({ ...options.limits, ...parts });
}

/** `target` with some members replaced; the others delegate to `target`. */
export function replaced<T extends object>(target: T, members: Partial<T>): T {
  return new Proxy(target, {
    get: (_target, name) => {
      if (Object.hasOwn(members, name)) return members[name as keyof T];
      const member: unknown = Reflect.get(target, name, target);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
