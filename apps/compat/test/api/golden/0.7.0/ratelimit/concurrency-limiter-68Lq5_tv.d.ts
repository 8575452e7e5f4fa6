import { Clock } from "@ds/clock";
type Priority = "high" | "normal" | "low";
interface AimdOptions {
    readonly initial?: number;
    readonly min?: number;
    readonly max?: number;
    readonly slowMs?: number;
}
interface ConcurrencyLimiterOptions {
    readonly limit: number | (() => number) | "adaptive";
    readonly adaptive?: AimdOptions;
    readonly maxWaiting?: number;
    readonly maxWaitMs?: number;
    readonly patienceMs?: number;
    readonly targetMs?: number;
    readonly clock?: Clock;
}
interface RunOptions {
    readonly priority?: Priority;
    readonly signal?: AbortSignal;
}
interface ConcurrencyLimiterStatus {
    readonly limit: number;
    readonly running: number;
    readonly waiting: number;
    readonly shed: number;
}
declare class ConcurrencyLimiter {
    #private;
    constructor(options: ConcurrencyLimiterOptions);
    run<Result>(work: () => Result | Promise<Result>, options?: RunOptions): Promise<Result>;
    status(): ConcurrencyLimiterStatus;
}
export { AimdOptions as a, RunOptions as i, ConcurrencyLimiterOptions as n, Priority as o, ConcurrencyLimiterStatus as r, ConcurrencyLimiter as t };
