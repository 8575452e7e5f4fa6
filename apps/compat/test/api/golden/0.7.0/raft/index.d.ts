import { i as RaftClientStatus, n as RaftClient, r as RaftClientOptions, t as CallOptions } from "./client-B5wA_xiY.js";
import { A as MemberChange, C as TermRun, D as SessionTag, E as LogEntry, F as RaftErrorOptions, M as ChangeRefusal, N as RaftError, O as IndexedConfiguration, P as RaftErrorCode, S as StagedSnapshot, T as EntryKind, _ as LogPosition, a as RaftNodeOptions, b as RecoveredLog, c as ReadOptions, d as MachineSnapshot, f as StateMachine, g as LogBase, h as HardState, i as RaftNode, j as MemberInfo, k as Configuration, l as WaitOptions, m as RaftRole, n as LocalRaftNode, o as RaftStatus, p as PeerStatus, r as ProposeOptions, s as RaftTransport, t as CloseOptions, u as ApplyResult, v as LogWrite, w as CommittedEntry, x as SnapshotStage, y as RaftLog } from "./node-15ptEPxC.js";
import { c as ForceNewClusterResult, f as ServeClientsOptions, l as forceNewCluster, p as serveClients, s as ForceNewClusterOptions, u as ClientServer } from "./replica-vm4Ryfjn.js";
import { i as openKvStateMachine, n as KvStateMachineOptions, r as KvStateMachineSnapshot, t as KvStateMachine } from "./kv-state-machine-aOPBObQi.js";
import { a as RawStateOptions, i as RaftMemberOptions, n as RaftCalls, o as StoreStateOptions, r as RaftMember, t as ObjectStateOptions } from "./member-DvA7771r.js";
import { Clock } from "@ds/clock";
import { NodeId, Unsubscribe } from "@ds/transport";
import { BasicFileSystem, FileSystem, Key, KeyValueStore, Transaction, TypedReader, TypedTransaction } from "@ds/storage";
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
type RaftEncoding = "json" | "raw";
interface ConnectRaftGroupOptions extends Pick<RaftClientOptions, "transport" | "clock" | "random" | "timeoutMs" | "onProblem"> {
    readonly members: readonly NodeId[];
    readonly name?: string | undefined;
    readonly encoding?: RaftEncoding | undefined;
}
interface RaftGroupClient<Member extends RaftCalls<never, unknown, never> = RaftCalls> extends Disposable {
    readonly propose: Member["propose"];
    readonly query: Member["query"];
    status(): RaftClientStatus;
    close(): void;
}
declare function connectRaftGroup<Member extends RaftCalls<never, unknown, never> = RaftCalls>(options: ConnectRaftGroupOptions): RaftGroupClient<Member>;
declare function openRaftMember<State extends object, Command, Result, Query = void, Answer = State>(options: RaftMemberOptions & ObjectStateOptions<State, Command, Result, Query, Answer>): Promise<RaftMember<Command, Result, Query, Answer>>;
declare function openRaftMember(options: RaftMemberOptions & RawStateOptions): Promise<RaftMember<Uint8Array, Uint8Array, Uint8Array, Uint8Array>>;
declare function openRaftMember<Value, Command, Result, Query = Key, Answer = Value | undefined>(options: RaftMemberOptions & StoreStateOptions<Value, Command, Result, Query, Answer>): Promise<RaftMember<Command, Result, Query, Answer>>;
declare function openRaftNode(options: RaftNodeOptions): Promise<LocalRaftNode>;
export { type ApplyResult, type CallOptions, type ChangeRefusal, type ClientServer, ClientSession, type CloseOptions, type CommittedEntry, type Configuration, type ConnectRaftGroupOptions, type ContinueAloneOptions, type ContinuedAlone, type EntryKind, Failover, type FailoverOptions, type ForceNewClusterOptions, type ForceNewClusterResult, type HardState, type IndexedConfiguration, type KvStateMachine, type KvStateMachineOptions, type KvStateMachineSnapshot, type LocalRaftNode, type LogBase, type LogEntry, type LogPosition, type LogWrite, type MachineSnapshot, type MemberChange, type MemberInfo, type ObjectStateOptions, type PeerStatus, type PlacedConfiguration, type ProposeOptions, type RaftCalls, RaftClient, type RaftClientOptions, type RaftClientStatus, type RaftDiagnostics, type RaftEncoding, RaftError, type RaftErrorCode, type RaftErrorOptions, type RaftGroupClient, type RaftLog, type RaftLogOptions, type RaftMember, type RaftMemberOptions, type RaftNode, type RaftNodeOptions, type RaftRole, type RaftStatus, type RaftTransport, type RawStateOptions, type ReadOptions, type RecoveredLog, type Retry, type RetryPolicy, type ServeClientsOptions, type SessionTag, type SnapshotStage, type StagedSnapshot, type StateMachine, type StoreMachine, type StoreMachineOptions, type StoreMachineSnapshot, type StoreStateOptions, type TermRun, type Transaction, type TypedReader, type TypedTransaction, type WaitOptions, connectRaftGroup, continueAlone, forceNewCluster, openKvStateMachine, openRaftLog, openRaftMember, openRaftNode, openStoreMachine, serveClients };
