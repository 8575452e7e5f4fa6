import { a as RaftStatus, r as RaftNode } from "./node-Bp4iBl0Z.js";
import { i as StoreLocation, r as ReplicaOptions } from "./replica-DVohgC0l.js";
import { n as RaftClient } from "./client-CTBLbXMf.js";
import { l as Text, t as CoordinationMachine } from "./state-machine-B2wLKG-X.js";
import { Clock } from "@ds/clock";
import { Guarantees, Kv } from "@ds/kv";
import { NodeId, Transport } from "@ds/transport";
interface RaftGroupsOptions extends StoreLocation {
    readonly clusterId: string;
    readonly transport: Transport;
    readonly openStore: ReplicaOptions["openStore"];
    readonly heartbeatIntervalMs?: number | undefined;
    readonly electionTimeoutMs?: number | undefined;
    readonly segmentBytes?: number | undefined;
    readonly timeoutMs?: number | undefined;
    readonly onProblem?: ((problem: string, group: string) => void) | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
interface RaftGroupOptions {
    readonly members: readonly NodeId[];
}
interface RaftGroup extends AsyncDisposable {
    readonly kv: Kv;
    readonly node: RaftNode;
    close(): Promise<void>;
}
interface RaftGroups extends AsyncDisposable {
    open(group: string, options: RaftGroupOptions): Promise<RaftGroup>;
    status(): Record<string, RaftStatus>;
    close(): Promise<void>;
}
declare function createRaftGroups(options: RaftGroupsOptions): RaftGroups;
interface RaftKvOptions {
    readonly node: RaftNode;
    readonly machine: CoordinationMachine;
    readonly transport: Transport;
    readonly client?: Pick<RaftClient, "propose"> | undefined;
    readonly namespace?: Text | undefined;
    readonly timeoutMs?: number | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
declare function raftKvGuarantees(maxMessageBytes: number, namespace?: Text): Guarantees;
declare function createRaftKv(options: RaftKvOptions): Kv;
export { type RaftGroup, type RaftGroupOptions, type RaftGroups, type RaftGroupsOptions, type RaftKvOptions, createRaftGroups, createRaftKv, raftKvGuarantees };
