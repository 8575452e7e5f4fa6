import { Clock } from "@ds/clock";
interface Decision {
    readonly allowed: boolean;
    readonly remaining: number;
    readonly retryAfterMs: number;
    readonly resetAfterMs: number;
}
interface AsyncLimiter {
    readonly policy: {
        readonly limit: number;
        readonly windowMs: number;
    };
    decide(key: string, cost?: number): Decision | Promise<Decision>;
}
interface Limiter extends AsyncLimiter {
    decide(key: string, cost?: number): Decision;
    peek(key: string, cost?: number): Decision;
    refund(key: string, cost?: number): void;
}
declare const MS: {
    second: number;
    minute: number;
    hour: number;
    day: number;
    month: number;
};
type Period = keyof typeof MS;
type AlgorithmName = "token-bucket" | "leaky-bucket" | "gcra" | "fixed-window" | "sliding-window" | "sliding-log";
interface RateLimiterOptions {
    readonly limit: number;
    readonly per?: Period;
    readonly windowMs?: number;
    readonly burst?: number;
    readonly algorithm?: AlgorithmName;
    readonly blockMs?: number;
    readonly maxKeys?: number;
    readonly clock?: Clock;
}
type BucketOptions = Omit<RateLimiterOptions, "algorithm" | "blockMs">;
export { AsyncLimiter as a, RateLimiterOptions as i, BucketOptions as n, Decision as o, Period as r, Limiter as s, AlgorithmName as t };
