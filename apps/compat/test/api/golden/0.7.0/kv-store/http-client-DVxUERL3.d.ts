import { Clock } from "@ds/clock";
import { Condition, CoordinationRecord, DecodedOperation, Found } from "@ds/raft/coordination";
import { BackoffOptions } from "@ds/resilience";
import { NodeId, TransportStatus } from "@ds/transport";
import { Readable } from "node:stream";
import { RaftStatus } from "@ds/raft";
import { StoreStatus } from "@ds/storage";
type KvOperation = DecodedOperation;
type Versioned = Pick<CoordinationRecord, "version" | "value">;
interface KvEntry extends Versioned {
    readonly key: Uint8Array;
}
interface MemberDirectory {
    readonly cluster: number;
    readonly index: number;
    readonly members: readonly (readonly [
        member: string,
        url: string
    ])[];
}
interface Percentiles {
    readonly p50Ms: number | null;
    readonly p99Ms: number | null;
}
interface KvCounters {
    readonly writes: number;
    readonly reads: number;
    readonly errors: number;
    readonly forwarded: number;
}
interface KvStatus {
    readonly id: NodeId;
    readonly role: RaftStatus["role"];
    readonly term: number;
    readonly leader: NodeId | null;
    readonly commitIndex: number;
    readonly appliedIndex: number;
    readonly firstIndex: number;
    readonly lastIndex: number;
    readonly members: readonly NodeId[];
    readonly isMember: boolean;
    readonly voters: readonly NodeId[];
    readonly snapshotsInstalled: number;
    readonly peers: RaftStatus["peers"];
    readonly counters: KvCounters;
    readonly latency: {
        readonly write: Percentiles;
        readonly read: Percentiles;
    };
    readonly store: StoreStatus;
    readonly transport: TransportStatus;
    readonly uptimeMs: number;
}
type KvErrorCode = "KV_BAD_REQUEST" | "KV_UNAUTHORIZED" | "KV_TOO_LARGE" | "KV_NOT_FOUND" | "KV_METHOD_NOT_ALLOWED" | "KV_CONFLICT" | "KV_QUOTA" | "KV_NO_LEASE" | "KV_SESSION_EXPIRED" | "KV_SESSION_STALE" | "KV_NO_LEADER" | "KV_NOT_LEADER" | "KV_UNSAFE_CHANGE" | "KV_OVERLOADED" | "KV_UNCERTAIN" | "KV_TIMED_OUT" | "KV_CLOSED" | "KV_FAILED" | "KV_UNREACHABLE" | "KV_PROTOCOL";
interface KvErrorOptions extends ErrorOptions {
    readonly retryAfterMs?: number | undefined;
    readonly currentVersion?: number | undefined;
    readonly operation?: number | undefined;
}
declare class KvError extends Error {
    override readonly name = "KvError";
    readonly code: KvErrorCode;
    readonly retryAfterMs: number | undefined;
    readonly currentVersion: number | undefined;
    readonly operation: number | undefined;
    constructor(code: KvErrorCode, message: string, options?: KvErrorOptions);
}
interface KvClientOptions {
    readonly endpoints: readonly string[];
    readonly discover?: boolean;
    readonly attemptTimeoutMs?: number;
    readonly timeoutMs?: number;
    readonly maxSockets?: number;
    readonly token?: string | undefined;
    readonly ca?: string | undefined;
    readonly sessions?: boolean;
    readonly backoff?: BackoffOptions;
    readonly clock?: Clock;
}
interface CallOptions {
    readonly signal?: AbortSignal | undefined;
}
interface ReadCallOptions extends CallOptions {
    readonly consistency?: "linearizable" | "stale";
}
interface WriteCallOptions extends CallOptions {
    readonly ifVersion?: number | undefined;
    readonly ifExists?: boolean | undefined;
}
interface ScanCallOptions extends ReadCallOptions {
    readonly prefix?: string | Uint8Array | undefined;
    readonly after?: string | Uint8Array | undefined;
    readonly pageSize?: number;
}
interface NodeStatus extends KvStatus {
    readonly isolated: boolean;
    readonly pid: number;
    readonly problems: readonly string[];
    readonly directory?: MemberDirectory;
}
interface ClientCounters {
    readonly retries: number;
}
declare class KvClient implements AsyncDisposable {
    #private;
    constructor(options: KvClientOptions);
    get counters(): ClientCounters;
    useEndpoints(endpoints: readonly string[]): void;
    get(key: string | Uint8Array, { consistency, signal }?: ReadCallOptions): Promise<{
        value: Buffer;
        version: number;
    } | undefined>;
    put(key: string | Uint8Array, value: string | Uint8Array, options?: WriteCallOptions): Promise<{
        version: number;
    }>;
    delete(key: string | Uint8Array, options?: WriteCallOptions): Promise<{
        deleted: boolean;
    }>;
    batch(operations: readonly KvOperation[], { signal }?: CallOptions): Promise<{
        version: number;
        found: Found[];
    }>;
    scan({ prefix, after, pageSize, consistency, signal }?: ScanCallOptions): AsyncGenerator<KvEntry, void, undefined>;
    backup({ signal }?: CallOptions): Promise<Readable>;
    changeMember(id: string, as: "voter" | "learner" | "removed", { signal }?: CallOptions): Promise<{
        members: string[];
        voters: string[];
    }>;
    transferLeadership(to?: string, { signal }?: CallOptions): Promise<string | undefined>;
    status({ signal }?: CallOptions): Promise<(NodeStatus | Error)[]>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
export { KvClientOptions as a, ScanCallOptions as c, KvErrorCode as d, KvStatus as f, KvClient as i, WriteCallOptions as l, KvOperation as m, ClientCounters as n, NodeStatus as o, KvEntry as p, Condition as r, ReadCallOptions as s, CallOptions as t, KvError as u };
