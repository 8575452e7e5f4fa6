import { d as KvErrorCode, m as KvOperation, p as KvEntry, s as ReadCallOptions, t as CallOptions, u as KvError } from "./http-client-DVxUERL3.js";
import { Clock } from "@ds/clock";
import { Condition, Found, Found as Found$1 } from "@ds/raft/coordination";
import { BackoffOptions } from "@ds/resilience";
import { NodeId, Transport } from "@ds/transport";
interface WriteResult {
    readonly version: number;
    readonly found: readonly Found$1[];
}
interface BinaryClientOptions {
    readonly nodes: readonly NodeId[];
    readonly transport: Transport;
    readonly clock?: Clock;
    readonly random?: () => number;
    readonly attemptTimeoutMs?: number;
    readonly timeoutMs?: number;
    readonly maxPending?: number;
    readonly sessions?: boolean;
    readonly backoff?: Omit<BackoffOptions, "random">;
}
interface OpenBinaryClientOptions extends Omit<BinaryClientOptions, "nodes" | "transport"> {
    readonly nodes: Readonly<Record<NodeId, string>>;
    readonly discover?: boolean;
    readonly name: string;
    readonly token: string;
    readonly ca?: string | undefined;
}
interface WriteCallOptions extends CallOptions {
    readonly condition?: Condition | undefined;
}
interface ScanCallOptions extends ReadCallOptions {
    readonly prefix?: Uint8Array | undefined;
    readonly after?: Uint8Array | undefined;
    readonly pageSize?: number;
}
declare function openBinaryClient(options: OpenBinaryClientOptions): BinaryClient;
declare class BinaryClient implements AsyncDisposable {
    #private;
    constructor(options: BinaryClientOptions, closed?: () => Promise<void>);
    get retries(): number;
    useNodes(nodes: readonly NodeId[]): void;
    get(key: Uint8Array, { consistency, signal }?: ReadCallOptions): Promise<{
        value: Uint8Array;
        version: number;
    } | undefined>;
    put(key: Uint8Array, value: Uint8Array, { condition, signal }?: WriteCallOptions): Promise<{
        version: number;
    }>;
    delete(key: Uint8Array, { condition, signal }?: WriteCallOptions): Promise<{
        deleted: boolean;
    }>;
    batch(operations: readonly KvOperation[], { signal }?: CallOptions): Promise<WriteResult>;
    scan(options?: ScanCallOptions): AsyncGenerator<KvEntry, void, undefined>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
export { BinaryClient, BinaryClientOptions, type Condition, type Found, type KvEntry, KvError, type KvErrorCode, type KvOperation, OpenBinaryClientOptions, type WriteResult, openBinaryClient };
