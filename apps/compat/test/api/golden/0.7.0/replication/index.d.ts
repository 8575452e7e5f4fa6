import { BackendSnapshot, Kv, KvError, KvProblem, Version } from "@ds/kv";
import { NodeId, Transport } from "@ds/transport";
import { Clock } from "@ds/clock";
import { KeyValueStore } from "@ds/storage";
import { Lattice } from "@ds/crdt";
import { Journal, JournalRecord } from "@ds/journal";
interface LogChange {
    readonly key: Uint8Array;
    readonly value: Uint8Array | undefined;
}
type ResetReason = "start" | "trimmed" | "diverged";
type ChangeEvent = {
    readonly cursor: string;
} & ({
    readonly type: "commit";
    readonly epoch: number;
    readonly position: number;
    readonly version: Version;
    readonly changes: readonly LogChange[];
} | {
    readonly type: "reset";
    readonly reason: ResetReason;
} | {
    readonly type: "entry";
    readonly key: Uint8Array;
    readonly value: Uint8Array;
    readonly version: Version;
} | {
    readonly type: "current";
});
interface ChangesOptions {
    readonly after?: string | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface ChangeSource {
    changes(options?: ChangesOptions): AsyncIterable<readonly ChangeEvent[]>;
}
interface LostWrite {
    readonly epoch: number;
    readonly position: number;
    readonly changes: readonly {
        readonly key: Uint8Array;
        readonly value: Uint8Array | undefined;
    }[];
}
type ChainRole = "head" | "middle" | "tail" | "joining" | "removed";
interface ChainStatus {
    readonly role: ChainRole;
    readonly installationId: string | undefined;
    readonly epoch: number;
    readonly nodes: readonly NodeId[];
    readonly standby: readonly NodeId[];
    readonly reconfiguring: boolean;
    readonly leased: boolean;
    readonly position: number;
    readonly committed: number;
    readonly cleanReads: number;
    readonly dirtyReads: number;
    readonly error: Error | undefined;
    readonly lostWrites: number;
    readonly mayHoldLostWrites: boolean;
    readonly problems: readonly KvProblem[];
}
interface RecoverViewOptions {
    readonly acceptDataLoss?: boolean | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface Chain extends Kv, ChangeSource {
    addNode(id: NodeId, options?: {
        readonly signal?: AbortSignal;
    }): Promise<void>;
    cancelAddNode(id: NodeId, options?: {
        readonly signal?: AbortSignal;
    }): Promise<boolean>;
    removeNode(id: NodeId, options?: {
        readonly signal?: AbortSignal;
    }): Promise<void>;
    recoverView(options?: RecoverViewOptions): Promise<void>;
    lostWrites(options?: {
        readonly signal?: AbortSignal;
    }): AsyncIterable<LostWrite>;
    clearLostWrites(): Promise<void>;
    salvage?(): BackendSnapshot;
    status(): ChainStatus;
}
interface ReplicaOptions {
    readonly cluster: string;
    readonly transport: Transport;
    readonly store: KeyValueStore;
    readonly random?: () => number;
}
interface ChainOptions extends ReplicaOptions {
    readonly authority: Kv;
    readonly nodes: readonly NodeId[];
    readonly viewKey?: string;
    readonly leaseMs?: number;
    readonly maxClockDrift?: number;
    readonly failureTimeoutMs?: number;
    readonly minNodes?: number;
    readonly maxLogBytes?: number;
    readonly timeoutMs?: number;
    readonly name?: string;
    readonly clock?: Clock;
}
declare function openChain(options: ChainOptions): Promise<Chain>;
interface Merge {
    merge(a: Uint8Array, b: Uint8Array): Uint8Array;
}
type Conflicts = "siblings" | "last-wins" | Merge;
declare function crdtMerge<State>(type: Lattice<State>): Merge;
interface ClusterView {
    readonly epoch: number;
    readonly nodes: readonly string[];
    readonly replicas?: number | undefined;
}
interface LeaderlessOptions extends ReplicaOptions {
    readonly transport: Transport;
    readonly view: ClusterView;
    readonly bootstrap?: boolean;
    readonly clock?: Clock;
    readonly name?: string;
    readonly replicas?: number;
    readonly minReplicas?: number;
    readonly readQuorum?: number;
    readonly writeQuorum?: number;
    readonly conflicts?: Conflicts;
    readonly isAlive?: (node: string) => boolean;
    readonly timeoutMs?: number;
    readonly antiEntropyIntervalMs?: number;
    readonly maxHintBytes?: number;
    readonly maxSiblings?: number;
    readonly maxClockOffsetMs?: number;
}
type NodeState = "starting" | "rebuilding" | "ready" | "removed" | "failed" | "closed";
interface SetViewOptions {
    readonly signal?: AbortSignal | undefined;
    readonly acceptDataLoss?: boolean | undefined;
}
interface LeaderlessLostWrite {
    readonly key: Uint8Array;
    readonly value: Uint8Array | undefined;
}
interface LeaderlessStatus {
    readonly state: NodeState;
    readonly installationId: string | undefined;
    readonly problems: readonly KvProblem[];
    readonly epoch: number;
    readonly pendingEpoch: number | undefined;
    readonly replicaId: string;
    readonly unavailable: readonly string[];
    readonly keys: number;
    readonly tombstones: number;
    readonly tombstonesCollected: number;
    readonly hints: number;
    readonly hintBytes: number;
    readonly hintsDelivered: number;
    readonly hintsDropped: number;
    readonly readRepairs: number;
    readonly antiEntropy: {
        readonly exchanges: number;
        readonly keysRepaired: number;
        readonly bytesSent: number;
        readonly bytesReceived: number;
    };
    readonly lastError: string | undefined;
}
interface WaitOptions$1 {
    readonly signal?: AbortSignal | undefined;
}
interface Leaderless extends Kv {
    setView(view: ClusterView, options?: SetViewOptions): Promise<void>;
    cancelViewChange(options?: WaitOptions$1): Promise<ClusterView>;
    rejoin(options: WaitOptions$1 & {
        readonly installationId: string;
    }): Promise<void>;
    lostWrites(options?: WaitOptions$1): AsyncIterable<LeaderlessLostWrite>;
    clearLostWrites(): Promise<void>;
    repair(): Promise<void>;
    status(): LeaderlessStatus;
}
declare function openLeaderless(options: LeaderlessOptions): Promise<Leaderless>;
interface CaptureOptions {
    readonly source: ChangeSource;
    readonly journal: Pick<Journal<never>, "append" | "read">;
    readonly stream: string;
    readonly signal?: AbortSignal | undefined;
}
declare function captureChanges(options: CaptureOptions): Promise<void>;
declare function decodeChange(record: JournalRecord): ChangeEvent;
declare function allToAll(nodes: readonly NodeId[], self: NodeId): NodeId[];
declare function star(nodes: readonly NodeId[], self: NodeId): NodeId[];
declare function ring(nodes: readonly NodeId[], self: NodeId): NodeId[];
interface MultiLeaderOptions extends ReplicaOptions {
    readonly installationId?: string | undefined;
    readonly neighbors: readonly NodeId[];
    readonly conflicts?: Conflicts;
    readonly home?: (key: Uint8Array) => NodeId | undefined;
    readonly maxLogBytes?: number;
    readonly maxSiblings?: number;
    readonly maxClockOffsetMs?: number;
    readonly timeoutMs?: number;
    readonly name?: string;
    readonly clock?: Clock;
}
interface NeighborStatus {
    readonly id: NodeId;
    readonly state: "level" | "syncing" | "unreachable" | "rejected";
    readonly lag: number;
}
interface MultiLeaderStatus {
    readonly state: "ready" | "stopped" | "left" | "failed" | "closed";
    readonly neighbors: readonly NeighborStatus[];
    readonly gone: readonly NodeId[];
    readonly keys: number;
    readonly writers: number;
    readonly archivedWriters: number;
    readonly logBytes: number;
    readonly snapshots: number;
    readonly error: KvError | undefined;
    readonly installationId: string | undefined;
    readonly problems: readonly KvProblem[];
}
interface WaitOptions {
    readonly signal?: AbortSignal | undefined;
}
interface MultiLeader extends Kv {
    setNeighbors(ids: readonly NodeId[]): void;
    sync(options?: WaitOptions): Promise<void>;
    leave(options?: WaitOptions): Promise<void>;
    removeLeader(id: NodeId): Promise<void>;
    status(): MultiLeaderStatus;
}
declare function openMultiLeader(options: MultiLeaderOptions): Promise<MultiLeader>;
type ReplicationMode = "semi-synchronous" | "synchronous" | "asynchronous";
interface SingleLeaderOptions extends ReplicaOptions {
    readonly replicas: readonly NodeId[];
    readonly mode?: ReplicationMode;
    readonly writeQuorum?: number;
    readonly leader?: NodeId;
    readonly maxLogBytes?: number;
    readonly timeoutMs?: number;
    readonly name?: string;
    readonly clock?: Clock;
}
interface OperationOptions {
    readonly signal?: AbortSignal | undefined;
}
interface PromoteOptions extends OperationOptions {
    readonly force?: boolean | undefined;
}
interface LeaderLock {
    readonly token: number;
    readonly signal: AbortSignal;
}
interface SingleLeaderStatus {
    readonly role: "leader" | "follower" | "candidate" | "bootstrapping";
    readonly leader: NodeId | undefined;
    readonly installationId: string | undefined;
    readonly epoch: number;
    readonly position: number;
    readonly committed: number;
    readonly replicas: readonly NodeId[];
    readonly voting: boolean;
    readonly followers: readonly {
        readonly id: NodeId;
        readonly state: string;
        readonly lag: number;
        readonly error: Error | undefined;
    }[];
    readonly lostWrites: number;
    readonly error: Error | undefined;
    readonly problems: readonly KvProblem[];
}
interface SingleLeader extends Kv, ChangeSource {
    promote(options?: PromoteOptions): Promise<void>;
    lead(lock: LeaderLock): Promise<void>;
    handOver(node: NodeId, options?: OperationOptions): Promise<void>;
    setReplicas(nodes: readonly NodeId[], options?: OperationOptions): Promise<void>;
    cancelReplicaChange(options?: OperationOptions): Promise<boolean>;
    lostWrites(options?: OperationOptions): AsyncIterable<LostWrite>;
    clearLostWrites(): Promise<void>;
    salvage?(): BackendSnapshot;
    status(): SingleLeaderStatus;
}
declare function openSingleLeader(options: SingleLeaderOptions): Promise<SingleLeader>;
export { type CaptureOptions, type Chain, type ChainOptions, type ChainRole, type ChainStatus, type ChangeEvent, type ChangeSource, type ChangesOptions, type ClusterView, type Conflicts, type LeaderLock, type Leaderless, type LeaderlessLostWrite, type LeaderlessOptions, type LeaderlessStatus, type LostWrite, type Merge, type MultiLeader, type MultiLeaderOptions, type MultiLeaderStatus, type NeighborStatus, type OperationOptions, type PromoteOptions, type RecoverViewOptions, type ReplicationMode, type ResetReason, type SetViewOptions, type SingleLeader, type SingleLeaderOptions, type SingleLeaderStatus, allToAll, captureChanges, crdtMerge, decodeChange, openChain, openLeaderless, openMultiLeader, openSingleLeader, ring, star };
