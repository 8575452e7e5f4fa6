import { i as RaftClientStatus, n as RaftClient, r as RaftClientOptions, t as CallOptions } from "./driver-DUefthUO.js";
import { A as MemberInfo, C as CommittedEntry, D as IndexedConfiguration, E as SessionTag, M as RaftError, N as RaftErrorCode, O as Configuration, P as RaftErrorOptions, S as TermRun, T as LogEntry, _ as LogWrite, a as RaftStatus, b as SnapshotStage, c as WaitOptions, d as StateMachine, f as PeerStatus, g as LogPosition, h as LogBase, i as RaftNodeOptions, j as ChangeRefusal, k as MemberChange, l as ApplyResult, m as HardState, n as ProposeOptions, o as RaftTransport, p as RaftRole, r as RaftNode, s as ReadOptions, t as CloseOptions, u as MachineSnapshot, v as RaftLog, w as EntryKind, x as StagedSnapshot, y as RecoveredLog } from "./node-DVe28TSy.js";
import { i as ClientServer, n as ForceNewClusterResult, o as ServeClientsOptions, r as forceNewCluster, s as serveClients, t as ForceNewClusterOptions } from "./force-new-cluster-wtL04Gfn.js";
import { i as openKvStateMachine, n as KvStateMachineOptions, r as KvStateMachineSnapshot, t as KvStateMachine } from "./kv-state-machine-B_7gcwEP.js";
import { Clock } from "@ds/clock";
import { NodeId, Unsubscribe } from "@ds/transport";
import { BasicFileSystem, Transaction } from "@ds/storage";
import { BackoffOptions } from "@ds/resilience";
declare class ClientSession {
    #private;
    readonly id: number;
    constructor(id: number);
    get isFull(): boolean;
    take(): number;
    tag(sequence: number): SessionTag;
    settle(sequence: number): void;
}
interface FailoverOptions {
    readonly servers: readonly string[];
    readonly register: () => Promise<number>;
    readonly backoff?: BackoffOptions | undefined;
    readonly clock?: Clock | undefined;
}
type Retry = {
    readonly at: "same" | "next";
    readonly minDelayMs?: number;
} | {
    readonly at: "leader";
    readonly leader: string | undefined;
};
interface RetryPolicy<Response> {
    readonly classify: (response: Response, server: string) => Retry | undefined;
    readonly beforeWait?: ((delayMs: number) => void) | undefined;
    readonly signal?: AbortSignal | undefined;
}
declare class Failover {
    #private;
    constructor(options: FailoverOptions);
    get servers(): readonly string[];
    get server(): string;
    setServers(servers: readonly string[]): void;
    prefer(server: string): void;
    skip(asked: string): void;
    retry<Response>(attempt: (server: string) => Promise<Response>, { classify, beforeWait, signal }: RetryPolicy<Response>): Promise<Response>;
    inSession<Result>(send: (tag: () => SessionTag, expire: () => void) => Promise<Result | undefined>, signal?: AbortSignal): Promise<Result>;
}
declare const continueAlone: typeof forceNewCluster;
type ContinueAloneOptions = ForceNewClusterOptions;
type ContinuedAlone = ForceNewClusterResult;
type PlacedConfiguration = IndexedConfiguration;
declare const openStoreMachine: typeof openKvStateMachine;
type StoreMachine = KvStateMachine;
type StoreMachineOptions = KvStateMachineOptions;
type StoreMachineSnapshot = KvStateMachineSnapshot;
interface RaftDiagnostics {
    readonly change: {
        readonly node: NodeId;
        readonly role: RaftRole;
        readonly term: number;
        readonly leader: NodeId | undefined;
    };
    readonly members: {
        readonly node: NodeId;
        readonly configuration: Configuration;
        readonly index: number;
    };
    readonly apply: {
        readonly node: NodeId;
        readonly firstIndex: number;
        readonly lastIndex: number;
    };
    readonly sync: {
        readonly node: NodeId;
        readonly elapsedMs: number;
    };
    readonly compact: {
        readonly node: NodeId;
        readonly index: number;
    };
    readonly restore: {
        readonly node: NodeId;
        readonly index: number;
    };
    readonly failure: {
        readonly node: NodeId;
        readonly error: unknown;
    };
    readonly problem: {
        readonly node: NodeId;
        readonly problem: string;
    };
}
interface RaftLogOptions {
    readonly fileSystem: BasicFileSystem;
    readonly directory: string;
    readonly self: string;
    readonly clusterId: string;
    readonly segmentBytes?: number;
}
declare function openRaftLog(options: RaftLogOptions): Promise<RaftLog>;
declare function openRaftNode(options: RaftNodeOptions): Promise<RaftNode>;
export { type ApplyResult, type CallOptions, type ChangeRefusal, type ClientServer, ClientSession, type CloseOptions, type CommittedEntry, type Configuration, type ContinueAloneOptions, type ContinuedAlone, type EntryKind, Failover, type FailoverOptions, type ForceNewClusterOptions, type ForceNewClusterResult, type HardState, type IndexedConfiguration, type KvStateMachine, type KvStateMachineOptions, type KvStateMachineSnapshot, type LogBase, type LogEntry, type LogPosition, type LogWrite, type MachineSnapshot, type MemberChange, type MemberInfo, type PeerStatus, type PlacedConfiguration, type ProposeOptions, RaftClient, type RaftClientOptions, type RaftClientStatus, type RaftDiagnostics, RaftError, type RaftErrorCode, type RaftErrorOptions, type RaftLog, type RaftLogOptions, type RaftNode, type RaftNodeOptions, type RaftRole, type RaftStatus, type RaftTransport, type ReadOptions, type RecoveredLog, type Retry, type RetryPolicy, type ServeClientsOptions, type SessionTag, type SnapshotStage, type StagedSnapshot, type StateMachine, type StoreMachine, type StoreMachineOptions, type StoreMachineSnapshot, type TermRun, type Transaction, type WaitOptions, continueAlone, forceNewCluster, openKvStateMachine, openRaftLog, openRaftNode, openStoreMachine, serveClients };
