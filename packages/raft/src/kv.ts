/** The `Kv` port of `@ds/kv` over a coordination machine. */
export { createRaftKv, type RaftKvOptions, raftKvGuarantees } from './kv/raft-kv.ts';
