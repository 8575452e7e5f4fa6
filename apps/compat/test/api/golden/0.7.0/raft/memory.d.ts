import { E as LogEntry, S as StagedSnapshot, a as RaftNodeOptions, b as RecoveredLog, g as LogBase, i as RaftNode, l as WaitOptions, v as LogWrite, x as SnapshotStage, y as RaftLog } from "./node-15ptEPxC.js";
import { r as RaftMember, t as ObjectStateOptions } from "./member-DvA7771r.js";
import { n as KvStateMachineOptions, t as KvStateMachine } from "./kv-state-machine-aOPBObQi.js";
import { Clock } from "@ds/clock";
import { MemoryNetwork } from "@ds/transport/memory";
declare class MemoryRaftLog implements RaftLog {
    #private;
    get bytes(): number;
    recovered(): RecoveredLog;
    write({ hardState, reset, entries, compact }: LogWrite): void;
    read(firstIndex: number, lastIndex: number, maxBytes: number): LogEntry[];
    sync(): Promise<void>;
    stageSnapshot(base: LogBase): SnapshotStage;
    stagedSnapshot(): StagedSnapshot | undefined;
    discardSnapshot(): void;
    close(): Promise<void>;
}
interface MemoryGroupOptions {
    readonly members?: readonly string[];
    readonly clock?: Clock;
    readonly random?: () => number;
}
interface MemoryGroup<Member> extends AsyncDisposable {
    readonly network: MemoryNetwork;
    member(id: string): Member;
    leader(options?: WaitOptions): Promise<Member>;
    close(): Promise<void>;
}
declare function openMemoryGroup<State extends object, Command, Result, Query = void, Answer = State>(options: MemoryGroupOptions & ObjectStateOptions<State, Command, Result, Query, Answer>): Promise<MemoryGroup<RaftMember<Command, Result, Query, Answer>>>;
interface MemoryClusterOptions {
    readonly apply: KvStateMachineOptions["apply"];
    readonly members?: readonly string[];
    readonly clock?: Clock;
    readonly node?: Partial<Omit<RaftNodeOptions, "self" | "members" | "transport" | "clock" | "log" | "machine">>;
}
interface MemoryCluster extends AsyncDisposable {
    readonly network: MemoryNetwork;
    readonly nodes: ReadonlyMap<string, RaftNode>;
    readonly machines: ReadonlyMap<string, KvStateMachine>;
    join(id: string): Promise<RaftNode>;
    leader(options?: WaitOptions): Promise<RaftNode>;
    close(): Promise<void>;
}
declare function openMemoryCluster(options: MemoryClusterOptions): Promise<MemoryCluster>;
export { type MemoryCluster, type MemoryClusterOptions, type MemoryGroup, type MemoryGroupOptions, MemoryRaftLog, openMemoryCluster, openMemoryGroup };
