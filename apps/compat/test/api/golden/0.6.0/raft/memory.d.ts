import { T as LogEntry, _ as LogWrite, b as SnapshotStage, c as WaitOptions, h as LogBase, i as RaftNodeOptions, r as RaftNode, v as RaftLog, x as StagedSnapshot, y as RecoveredLog } from "./node-DVe28TSy.js";
import { n as KvStateMachineOptions, t as KvStateMachine } from "./kv-state-machine-B_7gcwEP.js";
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
export { type MemoryCluster, type MemoryClusterOptions, MemoryRaftLog, openMemoryCluster };
