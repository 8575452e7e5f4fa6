import { n as ForceNewClusterResult } from "./force-new-cluster-wtL04Gfn.js";
import { d as StateMachine, i as RaftNodeOptions, r as RaftNode, v as RaftLog } from "./node-DVe28TSy.js";
import { NodeId } from "@ds/transport";
import { FileSystem, KeyValueStore } from "@ds/storage";
interface StoreLocation {
    readonly fileSystem: FileSystem;
    readonly directory: string;
}
interface ReplicaOptions extends StoreLocation {
    readonly self: NodeId;
    readonly clusterId: string;
    readonly openStore: (location: StoreLocation) => Promise<KeyValueStore>;
    readonly logDirectoryName?: string | undefined;
    readonly segmentBytes?: number | undefined;
    readonly random?: (() => number) | undefined;
}
interface OpenReplicaOptions<Machine extends StateMachine> extends ReplicaOptions {
    readonly openMachine: (store: KeyValueStore) => Promise<Machine>;
    readonly raft: Omit<RaftNodeOptions, "self" | "clusterId" | "log" | "machine">;
}
interface Replica<Machine extends StateMachine> {
    readonly node: RaftNode;
    readonly machine: Machine;
    readonly log: RaftLog;
    readonly store: KeyValueStore;
}
declare function openReplica<Machine extends StateMachine>(options: OpenReplicaOptions<Machine>): Promise<Replica<Machine>>;
declare function forceNewReplica(options: ReplicaOptions): Promise<ForceNewClusterResult>;
export { forceNewReplica as a, StoreLocation as i, Replica as n, openReplica as o, ReplicaOptions as r, OpenReplicaOptions as t };
