import { n as WhenUnavailable, t as WhenAway } from "./deprecated-C8MwCM3m.js";
import { n as RateLimitErrorCode, t as RateLimitError } from "./errors-BH_twNgn.js";
import { a as AsyncLimiter, n as BucketOptions, o as Decision } from "./policy-17Qlyxx-.js";
import { Clock } from "@ds/clock";
interface IoredisClient {
    evalsha(sha1: string, keyCount: number, ...keysAndArguments: string[]): Promise<unknown>;
    eval(script: string, keyCount: number, ...keysAndArguments: string[]): Promise<unknown>;
}
interface ScriptInput {
    readonly keys: string[];
    readonly arguments: string[];
}
interface NodeRedisClient {
    evalSha(sha1: string, input: ScriptInput): Promise<unknown>;
    eval(script: string, input: ScriptInput): Promise<unknown>;
}
type RedisClient = IoredisClient | NodeRedisClient;
interface RedisLimiterOptions extends BucketOptions {
    readonly client: RedisClient;
    readonly algorithm?: "token-bucket" | "leaky-bucket" | "gcra" | "sliding-window";
    readonly blockMs?: number;
    readonly name?: string;
    readonly timeoutMs?: number;
    readonly retryMs?: number;
    readonly whenUnavailable?: WhenUnavailable;
    readonly whenAway?: WhenAway;
}
interface RedisLimiterStatus {
    readonly isAway: boolean;
    readonly problem?: string;
    readonly evictionPolicy?: string;
    readonly refused: number;
    readonly shielded: number;
    readonly allowedAlone: number;
}
declare class RedisLimiter implements AsyncLimiter {
    #private;
    readonly policy: AsyncLimiter["policy"];
    constructor(options: RedisLimiterOptions);
    decide(key: string, cost?: number): Promise<Decision>;
    peek(key: string, cost?: number): Promise<Decision>;
    refund(key: string, cost?: number): Promise<void>;
    penalize(key: string, cost?: number): Promise<void>;
    block(key: string, durationMs: number): Promise<void>;
    reset(key: string): Promise<void>;
    status(): RedisLimiterStatus;
}
export { type IoredisClient, type NodeRedisClient, RateLimitError, type RateLimitErrorCode, type RedisClient, RedisLimiter, type RedisLimiterOptions, type RedisLimiterStatus, type WhenAway, type WhenUnavailable };
