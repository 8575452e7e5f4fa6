import { t as CoordinationMachine, u as Text } from "./state-machine-ClNGRY3p.js";
import { f as StateMachine, i as RaftNode, o as RaftStatus } from "./node-15ptEPxC.js";
import { i as StoreLocation, r as ReplicaOptions } from "./replica-vm4Ryfjn.js";
import { n as RaftClient } from "./client-B5wA_xiY.js";
import { Clock } from "@ds/clock";
import { Guarantees, Kv } from "@ds/kv";
import { NodeId, Transport } from "@ds/transport";
import { KeyValueStore } from "@ds/storage";
interface RaftGroupsOptions extends StoreLocation {
    readonly clusterId: string;
    readonly transport: Transport;
    readonly openStore: ReplicaOptions["openStore"];
    readonly heartbeatIntervalMs?: number | undefined;
    readonly electionTimeoutMs?: number | undefined;
    readonly leaseReads?: boolean | undefined;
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
    readonly machine?: CoordinationMachine;
    close(): Promise<void>;
}
interface MachineGroupOptions<Machine extends StateMachine> extends RaftGroupOptions {
    readonly openMachine: (store: KeyValueStore) => Promise<Machine>;
    readonly incarnation?: number | undefined;
}
interface MachineGroup<Machine extends StateMachine> extends AsyncDisposable {
    readonly node: RaftNode;
    readonly machine: Machine;
    replayLog?(): Promise<{
        readonly machine: Machine;
        release(): void;
    }>;
    close(): Promise<void>;
}
interface RaftGroups extends AsyncDisposable {
    open(group: string, options: RaftGroupOptions): Promise<RaftGroup>;
    openMachine<Machine extends StateMachine>(group: string, options: MachineGroupOptions<Machine>): Promise<MachineGroup<Machine>>;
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
export { type MachineGroup, type MachineGroupOptions, type RaftGroup, type RaftGroupOptions, type RaftGroups, type RaftGroupsOptions, type RaftKvOptions, createRaftGroups, createRaftKv, raftKvGuarantees };
