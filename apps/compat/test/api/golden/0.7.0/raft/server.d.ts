import { a as forceNewReplica, d as Interceptor, h as ClientResponse, i as StoreLocation, m as ClientRequest, n as Replica, o as openReplica, r as ReplicaOptions, t as OpenReplicaOptions } from "./replica-vm4Ryfjn.js";
import { a as encodeResult } from "./results-D2GvF0LZ.js";
import { A as MemberChange, i as RaftNode, k as Configuration, l as WaitOptions } from "./node-15ptEPxC.js";
import { Clock } from "@ds/clock";
import { NodeId, Transport } from "@ds/transport";
interface LeaderRouterOptions {
    readonly node: Pick<RaftNode, "self" | "status" | "onChange">;
    readonly clock: Clock;
    readonly isRetryable?: ((error: unknown) => boolean) | undefined;
    readonly translateError?: ((error: unknown) => unknown) | undefined;
}
interface RoutedCall<T> {
    readonly done: boolean;
    uncertain: boolean;
    resolve(result: T): void;
    reject(reason: unknown): void;
}
declare function isNotAppended(error: unknown): boolean;
declare class LeaderRouter {
    #private;
    constructor(options: LeaderRouterOptions);
    get leader(): NodeId | undefined;
    route<T>(call: RoutedCall<T>, local: () => Promise<T>, forward: (leader: NodeId) => Promise<T>): void;
    retry(call: {
        readonly done: boolean;
    }, again: () => void): void;
    close(): void;
}
interface MemberChangerOptions {
    readonly node: Pick<RaftNode, "changeMembers" | "status" | "onChange">;
    readonly transport: Transport;
    readonly clock: Clock;
    readonly connectTimeoutMs?: number | undefined;
    readonly supersededError?: ((message: string) => Error) | undefined;
}
declare class MemberChanger {
    #private;
    constructor(options: MemberChangerOptions);
    change(given: readonly MemberChange[], options?: WaitOptions): Promise<Configuration>;
}
export { type ClientRequest, type ClientResponse, type Interceptor, LeaderRouter, type LeaderRouterOptions, MemberChanger, type MemberChangerOptions, type OpenReplicaOptions, type Replica, type ReplicaOptions, type RoutedCall, type StoreLocation, encodeResult, forceNewReplica, isNotAppended, openReplica };
