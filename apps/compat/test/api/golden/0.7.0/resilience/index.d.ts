import { Clock } from "@ds/clock";
import { CodedError } from "@ds/internal";
interface Attempt {
    readonly attempt: number;
    readonly signal: AbortSignal;
}
type Operation<T> = (attempt: Attempt) => T | PromiseLike<T>;
interface BackoffOptions {
    readonly initialMs?: number;
    readonly maxMs?: number;
    readonly factor?: number;
    readonly jitter?: "full" | "decorrelated" | "none";
    readonly random?: () => number;
}
declare function exponentialMs(initialMs: number, maxMs: number, factor: number, attempt: number): number;
declare function fullJitterMs(boundMs: number, draw: number): number;
declare function decorrelatedJitterMs(initialMs: number, maxMs: number, factor: number, lastMs: number, draw: number): number;
declare class Backoff {
    #private;
    constructor(options?: BackoffOptions);
    get attempt(): number;
    nextMs(): number;
    reset(): void;
}
interface BulkheadOptions {
    readonly maxConcurrent: number;
    readonly maxQueue?: number | undefined;
}
declare class Bulkhead {
    #private;
    constructor(options: BulkheadOptions);
    status(): {
        readonly running: number;
        readonly waiting: number;
    };
    run<T>(operation: () => T | PromiseLike<T>, options?: {
        readonly signal?: AbortSignal | undefined;
    }): Promise<T>;
}
type CircuitState = "closed" | "open" | "half-open";
interface SavedCircuit {
    readonly state: "closed" | "open";
    readonly changedAt: number;
    readonly openMs: number;
}
interface CircuitBreakerOptions {
    readonly failureRate?: number | undefined;
    readonly windowMs?: number | undefined;
    readonly minimumCalls?: number | undefined;
    readonly openMs?: number | undefined;
    readonly maxOpenMs?: number | undefined;
    readonly trials?: number | undefined;
    readonly isFailure?: ((error: unknown) => boolean) | undefined;
    readonly onChange?: ((circuit: SavedCircuit) => unknown) | undefined;
    readonly clock?: Clock | undefined;
}
interface CircuitRunOptions {
    readonly signal?: AbortSignal | undefined;
    readonly trialTimeoutMs?: number | undefined;
}
type Outcome = "success" | "failure" | "unknown";
declare class CircuitBreaker {
    #private;
    constructor(options?: CircuitBreakerOptions);
    get state(): CircuitState;
    status(): {
        readonly state: CircuitState;
        readonly calls: number;
        readonly failures: number;
    };
    run<T>(operation: () => T | PromiseLike<T>, options?: CircuitRunOptions): Promise<T>;
    admit(): number;
    outcomeOf(error: unknown): Outcome;
    report(permit: number, outcome: Outcome): void;
    open(openMs?: number): void;
    close(): void;
    save(): SavedCircuit;
    adopt(saved: SavedCircuit): void;
}
type RetryAttempt = Attempt;
type ResilienceErrorCode = "RESILIENCE_OPEN" | "RESILIENCE_FULL" | "RESILIENCE_KEY_REUSED" | "RESILIENCE_UNCERTAIN";
interface ResilienceErrorOptions extends ErrorOptions {
    readonly retryAfterMs?: number | undefined;
}
declare class ResilienceError extends CodedError<ResilienceErrorCode> {
    protected static override readonly codePrefix = "RESILIENCE_";
    override readonly name = "ResilienceError";
    readonly retryAfterMs: number | undefined;
    constructor(code: ResilienceErrorCode, message: string, options?: ResilienceErrorOptions);
}
interface HedgeOptions {
    readonly afterMs: number;
    readonly attempts?: number | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly clock?: Clock | undefined;
}
declare function hedge<T>(operation: Operation<T>, options: HedgeOptions): Promise<T>;
interface RetryBudgetOptions {
    readonly ratio?: number | undefined;
    readonly capacity?: number | undefined;
}
declare class RetryBudget {
    #private;
    constructor(options?: RetryBudgetOptions);
    get balance(): number;
    call(): void;
    take(): boolean;
}
interface FailedAttempt<T = unknown> {
    readonly attempt: number;
    readonly error?: unknown;
    readonly result?: T;
    readonly delayMs: number | undefined;
}
interface RetryHooks<T = unknown> {
    retryOnResult?(result: T): boolean;
    onFailedAttempt?(failure: FailedAttempt<T>): unknown;
    readonly retryAfter?: boolean | ((failure: unknown) => number | undefined) | undefined;
    readonly maxRetryAfterMs?: number | undefined;
}
interface RetryOptions<T = unknown> extends RetryHooks<T> {
    readonly clock?: Clock;
    readonly backoff?: Backoff | BackoffOptions;
    readonly attempts?: number;
    readonly deadlineMs?: number;
    readonly timeoutMs?: number;
    readonly budget?: RetryBudget;
    readonly signal?: AbortSignal;
    readonly retryable?: (error: unknown) => boolean;
}
declare function retry<T>(operation: Operation<T>, options: RetryOptions<NoInfer<T>>): Promise<T>;
interface ResilientOptions extends RetryHooks {
    readonly timeoutMs?: number | undefined;
    readonly attempts?: number | undefined;
    readonly backoff?: BackoffOptions | undefined;
    readonly retryable?: ((error: unknown) => boolean) | undefined;
    readonly budget?: RetryBudget | RetryBudgetOptions | false | undefined;
    readonly breaker?: CircuitBreaker | CircuitBreakerOptions | false | undefined;
    readonly maxConcurrent?: number | undefined;
    readonly maxQueue?: number | undefined;
    readonly clock?: Clock | undefined;
}
interface CallOptions<F> {
    readonly signal?: AbortSignal | undefined;
    readonly fallback?: ((error: unknown) => F | PromiseLike<F>) | undefined;
}
interface Resilient {
    <T, F = never>(operation: Operation<T>, options?: CallOptions<F>): Promise<T | F>;
    readonly breaker: CircuitBreaker | undefined;
    readonly bulkhead: Bulkhead | undefined;
}
declare function resilient(options?: ResilientOptions): Resilient;
export { type Attempt, Backoff, type BackoffOptions, Bulkhead, type BulkheadOptions, type CallOptions, CircuitBreaker, type CircuitBreakerOptions, type CircuitRunOptions, type CircuitState, type FailedAttempt, type HedgeOptions, type Operation, type Outcome, ResilienceError, type ResilienceErrorCode, type ResilienceErrorOptions, type Resilient, type ResilientOptions, type RetryAttempt, RetryBudget, type RetryBudgetOptions, type RetryHooks, type RetryOptions, type SavedCircuit, decorrelatedJitterMs, exponentialMs, fullJitterMs, hedge, resilient, retry };
