import { CodedError } from "@ds/internal";
type CacheErrorCode = "CACHE_REENTRANT" | "CACHE_LOAD_TIMEOUT" | "CACHE_NOT_INVALIDATED" | "CACHE_TIER_AWAY" | "CACHE_CLOSED" | "CACHE_QUEUE_FULL" | "CACHE_UNWRITTEN" | "CACHE_FORMAT";
declare class CacheError extends CodedError<CacheErrorCode> {
    protected static override readonly codePrefix = "CACHE_";
    override readonly name = "CacheError";
    readonly unwritten: readonly {
        readonly key: unknown;
        readonly value: unknown;
    }[];
    constructor(code: CacheErrorCode, message: string, { unwritten, ...options }?: ErrorOptions & Partial<Pick<CacheError, "unwritten">>);
}
export { CacheErrorCode as n, CacheError as t };
