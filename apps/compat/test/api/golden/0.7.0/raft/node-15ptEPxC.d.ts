import { CodedError } from "@ds/internal";
import { Clock } from "@ds/clock";
import { KvProblem } from "@ds/kv";
import { NodeId, Transport, TransportStatus, Unsubscribe } from "@ds/transport";
type RaftErrorCode = "RAFT_NOT_LEADER" | "RAFT_UNCERTAIN" | "RAFT_OVERLOADED" | "RAFT_REFUSED" | "RAFT_ANSWER_TOO_LARGE" | "RAFT_TRANSFER_FAILED" | "RAFT_UNSAFE_CHANGE" | "RAFT_SESSION_EXPIRED" | "RAFT_SESSION_STALE" | "RAFT_RESTORING" | "RAFT_CLOSED" | "RAFT_FAILED" | "RAFT_CORRUPT" | "RAFT_FORMAT" | "RAFT_WRONG_IDENTITY";
type ChangeRefusal = "already-joint" | "not-joint" | "joint-in-progress" | "no-voters" | "no-voters-left" | "no-majority" | "too-many-voters" | "too-many-members" | "uncommitted" | "no-such-member" | "stays-learner" | "other-disk" | "small-messages" | "new-leader";
interface RaftErrorOptions extends ErrorOptions {
    readonly leaderHint?: string | undefined;
    readonly retryAfterMs?: number | undefined;
    readonly refusal?: ChangeRefusal | undefined;
    readonly path?: string | undefined;
    readonly offset?: number | undefined;
}
declare class RaftError extends CodedError<RaftErrorCode> {
    protected static override readonly codePrefix = "RAFT_";
    override readonly name = "RaftError";
    readonly leaderHint: string | undefined;
    readonly retryAfterMs: number | undefined;
    readonly refusal: ChangeRefusal | undefined;
    readonly path: string | undefined;
    readonly offset: number | undefined;
    constructor(code: RaftErrorCode, message: string, options?: RaftErrorOptions);
}
interface VoterSets {
    readonly voters: readonly NodeId[];
    readonly outgoing: readonly NodeId[];
}
interface MemberInfo {
    readonly disk: number;
    readonly address: string;
    readonly maxMessageBytes: number;
}
interface FormerGroup {
    readonly group: number;
    readonly index: number;
    readonly term: number;
}
interface Configuration extends VoterSets {
    readonly voters: readonly NodeId[];
    readonly outgoing: readonly NodeId[];
    readonly learners: readonly NodeId[];
    readonly learnersNext: readonly NodeId[];
    readonly votersNext: readonly NodeId[];
    readonly autoLeave: boolean;
    readonly group: number;
    readonly former?: FormerGroup | undefined;
    readonly places: Readonly<Record<NodeId, MemberInfo>>;
}
type MemberChange = {
    readonly type: "voter" | "learner";
    readonly id: NodeId;
    readonly address?: string | undefined;
    readonly disk?: number | undefined;
    readonly maxMessageBytes?: number | undefined;
    readonly isVoterNext?: boolean;
} | {
    readonly type: "moved";
    readonly id: NodeId;
    readonly address?: string | undefined;
    readonly disk?: number | undefined;
    readonly maxMessageBytes?: number | undefined;
} | {
    readonly type: "remove";
    readonly id: NodeId;
};
interface IndexedConfiguration {
    readonly index: number;
    readonly configuration: Configuration;
}
type EntryKind = "command" | "register-session" | "no-op" | "configuration";
interface SessionTag {
    readonly session: number;
    readonly sequence: number;
    readonly acknowledged: number;
}
interface LogEntry {
    readonly index: number;
    readonly term: number;
    readonly kind: EntryKind;
    readonly command: Uint8Array;
    readonly tag?: SessionTag | undefined;
}
type CommittedEntry = LogEntry;
interface HardState {
    readonly term: number;
    readonly votedFor: string | undefined;
    readonly disk?: number | undefined;
    readonly holdings?: readonly DurableWatermark[] | undefined;
}
interface LogPosition {
    readonly index: number;
    readonly term: number;
}
interface DurableWatermark extends LogPosition {
    readonly disk: number;
}
interface LogBase extends LogPosition {
    readonly configuration: Configuration;
}
interface TermRun {
    readonly firstIndex: number;
    readonly term: number;
}
interface RecoveredLog {
    readonly hardState: HardState;
    readonly base: LogPosition;
    readonly lastIndex: number;
    readonly terms: readonly TermRun[];
    readonly configurations: readonly IndexedConfiguration[];
}
interface LogWrite {
    readonly hardState?: HardState | undefined;
    readonly reset?: LogBase | undefined;
    readonly entries: readonly LogEntry[];
    readonly compact?: LogBase | undefined;
}
interface SnapshotStage {
    readonly bytes: number;
    append(chunk: Uint8Array): void;
    finish(): Promise<void>;
    abort(): void;
}
interface StagedSnapshot extends LogBase {
    chunks(): Iterable<Uint8Array>;
}
interface RaftLog {
    recovered(): RecoveredLog;
    readonly bytes: number;
    readonly isLowOnSpace?: boolean;
    probeSpace?(): void;
    write(write: LogWrite): void;
    read(firstIndex: number, lastIndex: number, maxBytes: number): LogEntry[];
    sync(): Promise<void>;
    stageSnapshot(base: LogBase): SnapshotStage;
    stagedSnapshot(): StagedSnapshot | undefined;
    discardSnapshot(): void;
    close(): Promise<void>;
}
type ProgressState = "probe" | "replicate" | "snapshot";
type RaftRole = "follower" | "pre-candidate" | "candidate" | "leader";
interface PeerStatus {
    readonly matchIndex: number;
    readonly nextIndex: number;
    readonly state: ProgressState;
    readonly inFlight: number;
    readonly active: boolean;
}
interface CoreStatus {
    readonly self: NodeId;
    readonly role: RaftRole;
    readonly term: number;
    readonly leader?: NodeId | undefined;
    readonly votedFor?: NodeId | undefined;
    readonly commitIndex: number;
    readonly appliedIndex: number;
    readonly firstIndex: number;
    readonly lastIndex: number;
    readonly durableIndex: number;
    readonly snapshotIndex: number;
    readonly members: readonly NodeId[];
    readonly configuration: Configuration;
    readonly configurationIndex: number;
    readonly peers: Readonly<Record<NodeId, PeerStatus>>;
    readonly pendingReads: number;
    readonly electionsStarted: number;
    readonly slowDiskTransfers?: number;
    readonly snapshotsInstalled: number;
    readonly messagesRefused: number;
}
type ApplyResult = {
    readonly ok: true;
    readonly result: Uint8Array;
} | {
    readonly ok: false;
    readonly code: "RAFT_SESSION_EXPIRED" | "RAFT_SESSION_STALE";
} | {
    readonly ok: false;
    readonly code: "RAFT_REFUSED";
    readonly cause?: unknown;
};
interface MachineSnapshot {
    readonly index: number;
    readonly term: number;
    chunks(): Iterable<Uint8Array>;
    release(): void;
}
interface StateMachine {
    readonly appliedIndex: number;
    readonly appliedTerm: number;
    opened?(node: RaftNode, clock: Clock): void;
    apply(entries: readonly CommittedEntry[], areOwn?: boolean): Promise<readonly ApplyResult[]>;
    readonly acceptsViews?: boolean;
    readonly isRestoreInterruptible?: boolean;
    isDeletion?(command: Uint8Array): boolean;
    isCostly?(command: Uint8Array): boolean;
    snapshotBytes?(): number;
    readonly isLowOnSpace?: boolean;
    probeSpace?(): void;
    sync(): Promise<number>;
    snapshot(): MachineSnapshot;
    restore(meta: {
        readonly index: number;
        readonly term: number;
    }, chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<void>;
    close(): Promise<void>;
}
interface RaftNodeOptions {
    readonly self: NodeId;
    readonly members: readonly NodeId[];
    readonly address?: string;
    readonly bootstrapAlone?: boolean;
    readonly foundAlone?: boolean;
    readonly clusterId: string;
    readonly transport: RaftTransport;
    readonly clock?: Clock;
    readonly random?: () => number;
    readonly log: RaftLog;
    readonly machine: StateMachine;
    readonly electionTimeoutMs?: number;
    readonly heartbeatIntervalMs?: number;
    readonly idleHeartbeatIntervalMs?: number;
    readonly followerApplyIntervalMs?: number;
    readonly deferredAppendIntervalMs?: number;
    readonly electionPriority?: number;
    readonly consecutiveTerms?: boolean;
    readonly leaseReads?: boolean;
    readonly maxClockDrift?: number;
    readonly maxBatchBytes?: number;
    readonly maxInFlightMessages?: number;
    readonly maxInFlightBytes?: number;
    readonly maxUncommittedBytes?: number;
    readonly maxPendingReads?: number;
    readonly maxCacheBytes?: number;
    readonly snapshotEveryBytes?: number;
    readonly snapshotEveryEntries?: number;
    readonly compactionTailEntries?: number;
    readonly snapshotChunkBytes?: number;
    readonly snapshotWindowChunks?: number;
    readonly name?: string;
    readonly channelName?: string;
    readonly onProblem?: (problem: string) => void;
    readonly mayJoin?: (node: NodeId) => boolean;
}
interface RaftTransport extends Transport {
    setPeer?(id: NodeId, address: string): void;
    status(): TransportStatus & {
        readonly links?: Readonly<Record<NodeId, {
            readonly url?: string | undefined;
        }>>;
    };
}
interface RaftStatus extends CoreStatus {
    readonly state: "open" | "failed" | "closed";
    readonly pendingProposals: number;
    readonly problem?: string | undefined;
    readonly problems?: readonly KvProblem[];
    readonly installationId?: string | undefined;
    readonly joinRequests?: readonly NodeId[];
    readonly applicants: readonly NodeId[];
    readonly removedBy?: readonly NodeId[] | undefined;
    readonly failure?: string | undefined;
}
interface ProposeOptions {
    readonly tag?: SessionTag | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface WaitOptions {
    readonly signal?: AbortSignal | undefined;
}
interface ReadOptions extends WaitOptions {
    readonly maxStalenessMs?: number | undefined;
}
interface CloseOptions {
    readonly transfer?: boolean | undefined;
}
interface RaftNode extends AsyncDisposable {
    readonly self: NodeId;
    readonly isOutOfSpace?: boolean;
    readonly electionDeadlineMs?: number | undefined;
    status(): RaftStatus;
    propose(command: Uint8Array, options?: ProposeOptions): Promise<Uint8Array>;
    registerSession(options?: WaitOptions): Promise<number>;
    readIndex(options?: ReadOptions): Promise<number>;
    transferLeadership(to?: NodeId, options?: WaitOptions): Promise<void>;
    changeMembers(changes: readonly MemberChange[], options?: WaitOptions): Promise<Configuration>;
    onChange(listener: (status: RaftStatus) => void): Unsubscribe;
    close(options?: CloseOptions): Promise<void>;
}
interface LocalRaftNode extends RaftNode {
    takeSnapshot(options?: WaitOptions): Promise<number>;
}
export { MemberChange as A, TermRun as C, SessionTag as D, LogEntry as E, RaftErrorOptions as F, ChangeRefusal as M, RaftError as N, IndexedConfiguration as O, RaftErrorCode as P, StagedSnapshot as S, EntryKind as T, LogPosition as _, RaftNodeOptions as a, RecoveredLog as b, ReadOptions as c, MachineSnapshot as d, StateMachine as f, LogBase as g, HardState as h, RaftNode as i, MemberInfo as j, Configuration as k, WaitOptions as l, RaftRole as m, LocalRaftNode as n, RaftStatus as o, PeerStatus as p, ProposeOptions as r, RaftTransport as s, CloseOptions as t, ApplyResult as u, LogWrite as v, CommittedEntry as w, SnapshotStage as x, RaftLog as y };
