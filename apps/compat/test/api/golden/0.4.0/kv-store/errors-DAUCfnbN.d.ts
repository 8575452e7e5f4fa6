import { CoordinationRecord, DecodedOperation } from "@ds/raft/coordination";
type KvOperation = DecodedOperation;
type Versioned = Pick<CoordinationRecord, "version" | "value">;
interface KvEntry extends Versioned {
    readonly key: Uint8Array;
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
export { KvOperation as i, KvErrorCode as n, KvEntry as r, KvError as t };
