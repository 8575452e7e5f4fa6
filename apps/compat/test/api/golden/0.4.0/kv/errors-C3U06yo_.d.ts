import { v as Version } from "./kv-CS-L66bN.js";
import { CodedError } from "@ds/internal";
type KvErrorCode = "KV_UNSUPPORTED" | "KV_CONFLICT" | "KV_FENCED" | "KV_UNCERTAIN" | "KV_UNAVAILABLE" | "KV_TOO_LARGE" | "KV_INVALID_BOOKMARK" | "KV_INVALID_VALUE" | "KV_REJECTED" | "KV_CORRUPT" | "KV_FAILED" | "KV_CLOSED";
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
export { KvErrorCode as n, KvErrorOptions as r, KvError as t };
