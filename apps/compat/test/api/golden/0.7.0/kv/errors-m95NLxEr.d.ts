import { o as Condition, v as Version } from "./kv-D0PXcHBO.js";
import { CodedError } from "@ds/internal";
type KvErrorCode = "KV_UNSUPPORTED" | "KV_CONFLICT" | "KV_FENCED" | "KV_DUPLICATE" | "KV_UNCERTAIN" | "KV_UNAVAILABLE" | "KV_TOO_LARGE" | "KV_INVALID_BOOKMARK" | "KV_INVALID_VALUE" | "KV_REJECTED" | "KV_CORRUPT" | "KV_FAILED" | "KV_CLOSED";
interface KvErrorOptions extends ErrorOptions {
    readonly key?: Uint8Array | undefined;
    readonly version?: Version | undefined;
    readonly index?: number | undefined;
    readonly leaderHint?: string | undefined;
}
declare class KvError extends CodedError<KvErrorCode> {
    protected static override readonly codePrefix = "KV_";
    override readonly name = "KvError";
    readonly key: Uint8Array | undefined;
    readonly version: Version | undefined;
    readonly index: number | undefined;
    readonly leaderHint: string | undefined;
    constructor(code: KvErrorCode, message: string, options?: KvErrorOptions);
}
declare function hasCode(error: unknown, ...codes: KvErrorCode[]): error is KvError;
declare function holds(condition: Condition, version: Version | undefined): boolean;
declare function conflict(key: Uint8Array, version: Version | undefined, index?: number): KvError;
declare function fenced(key: Uint8Array, version: Version | undefined): KvError;
export { fenced as a, conflict as i, KvErrorCode as n, hasCode as o, KvErrorOptions as r, holds as s, KvError as t };
