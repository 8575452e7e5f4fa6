import { n as WhenUnavailable, t as WhenAway } from "./deprecated-C8MwCM3m.js";
import { n as RateLimitErrorCode, t as RateLimitError } from "./errors-BH_twNgn.js";
import { a as AsyncLimiter, n as BucketOptions, o as Decision } from "./policy-17Qlyxx-.js";
import { Transport } from "@ds/transport";
interface Owner {
    readonly node: string;
    readonly epoch: number;
}
interface LimiterView {
    readonly epoch: number;
    readonly nodes: readonly (string | {
        readonly id: string;
    })[];
    ownerOf(key: string): {
        readonly node: string;
    };
}
interface LeaseRules {
    opensAtMs(sinceMs: number, leaseMs: number): number;
    endsAtMs(askedAtMs: number, leaseMs: number): number;
    mayLend(wishEpoch: number, ownEpoch: number | undefined): boolean;
    sureLevel(refilled: number): number;
    givenBack(rest: number, isOut: boolean): number;
    refunded(tokens: number, cost: number): number;
    unheardRest(lent: number): number;
}
interface DistributedLimiterOptions extends BucketOptions {
    readonly transport: Transport;
    readonly ownerOf: (key: string) => Owner | undefined;
    readonly name?: string;
    readonly leaseMs?: number;
    readonly newOwner?: "full" | "empty";
    readonly timeoutMs?: number;
    readonly whenUnavailable?: WhenUnavailable;
    readonly whenAway?: WhenAway;
    readonly random?: () => number;
    readonly onProblem?: (problem: string) => void;
}
interface DistributedLimiterViewOptions extends Omit<DistributedLimiterOptions, "ownerOf"> {
    readonly view: LimiterView | (() => LimiterView | undefined);
}
interface DistributedLimiterStatus {
    readonly keys: number;
    readonly leased: number;
    readonly lent: number;
    readonly refused: number;
    readonly allowedAlone: number;
    readonly messagesSent: number;
}
declare class DistributedLimiter implements AsyncLimiter, AsyncDisposable {
    #private;
    readonly policy: AsyncLimiter["policy"];
    constructor(options: DistributedLimiterOptions | DistributedLimiterViewOptions, rules?: LeaseRules);
    decide(key: string, cost?: number): Decision | Promise<Decision>;
    refund(key: string, cost?: number): Promise<void>;
    penalize(key: string, cost?: number): Promise<void>;
    status(): DistributedLimiterStatus;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
export { DistributedLimiter, type DistributedLimiterOptions, type DistributedLimiterStatus, type DistributedLimiterViewOptions, type LimiterView, type Owner, RateLimitError, type RateLimitErrorCode, type WhenAway, type WhenUnavailable };
