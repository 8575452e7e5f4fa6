import { a as AsyncLimiter, i as RateLimiterOptions, n as BucketOptions, o as Decision, r as Period, s as Limiter, t as AlgorithmName } from "./policy-17Qlyxx-.js";
import { a as AimdOptions, i as RunOptions, n as ConcurrencyLimiterOptions, o as Priority, r as ConcurrencyLimiterStatus, t as ConcurrencyLimiter } from "./concurrency-limiter-68Lq5_tv.js";
import { n as RateLimitErrorCode, t as RateLimitError } from "./errors-BH_twNgn.js";
import { KeyValueStore } from "@ds/storage";
interface RefundingLimiter extends AsyncLimiter {
    refund(key: string, cost?: number): void | Promise<void>;
}
interface Check<Of extends RefundingLimiter = Limiter> {
    readonly limiter: Of;
    readonly key: string;
    readonly cost?: number;
}
declare function decideAll(checks: readonly Check[]): Decision;
declare function decideAllAsync(checks: readonly Check<RefundingLimiter>[]): Promise<Decision>;
interface ShaperOptions extends Pick<BucketOptions, "limit" | "per" | "windowMs" | "clock"> {
    readonly maxWaiting?: number;
}
interface ShaperStatus {
    readonly waiting: number;
    readonly shed: number;
}
interface WaitOptions {
    readonly signal?: AbortSignal;
}
declare class Shaper {
    #private;
    constructor(options: ShaperOptions);
    get waiting(): number;
    status(): ShaperStatus;
    turn(options?: WaitOptions): Promise<void>;
}
interface QuotaOptions extends Omit<BucketOptions, "burst" | "maxKeys"> {
    readonly store: KeyValueStore;
    readonly name?: string;
    readonly saveEveryMs?: number;
    readonly onProblem?: (error: unknown) => unknown;
}
interface QuotaStatus {
    readonly unsaved: number;
    readonly refused: number;
    readonly problem: unknown;
}
declare class Quota implements Limiter, AsyncDisposable {
    #private;
    readonly policy: {
        readonly limit: number;
        readonly windowMs: number;
    };
    constructor(options: QuotaOptions);
    decide(key: string, cost?: number): Decision;
    peek(key: string, cost?: number): Decision;
    refund(key: string, cost?: number): void;
    status(): QuotaStatus;
    flush(): Promise<void>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
interface RateLimiterStatus {
    readonly keys: number;
    readonly allowed: number;
    readonly refused: number;
    readonly forgotten: number;
}
declare class RateLimiter implements Limiter {
    #private;
    readonly policy: {
        readonly limit: number;
        readonly windowMs: number;
    };
    constructor(options: RateLimiterOptions);
    decide(key: string, cost?: number): Decision;
    peek(key: string, cost?: number): Decision;
    refund(key: string, cost?: number): void;
    penalize(key: string, cost?: number): void;
    block(key: string, durationMs: number): void;
    reset(key: string): void;
    status(): RateLimiterStatus;
}
export { type AimdOptions, type AlgorithmName, type AsyncLimiter, type Check, ConcurrencyLimiter, type ConcurrencyLimiterOptions, type ConcurrencyLimiterStatus, type Decision, type Limiter, type Period, type Priority, Quota, type QuotaOptions, type QuotaStatus, RateLimitError, type RateLimitErrorCode, RateLimiter, type RateLimiterOptions, type RateLimiterStatus, type RefundingLimiter, type RunOptions, Shaper, type ShaperOptions, type ShaperStatus, type WaitOptions, decideAll, decideAllAsync };
