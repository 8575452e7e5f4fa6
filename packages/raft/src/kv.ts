/** The `Kv` port of `@ds/kv` over a coordination machine, for one group or many. */
export {
  createRaftGroups,
  type MachineGroup,
  type MachineGroupOptions,
  type RaftGroup,
  type RaftGroupOptions,
  type RaftGroups,
  type RaftGroupsOptions,
} from './groups/raft-groups.ts';
export { createRaftKv, type RaftKvOptions } from './kv/raft-kv.ts';
