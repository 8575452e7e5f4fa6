import { a as Interceptor, c as ClientRequest, l as ClientResponse } from "./force-new-cluster-wtL04Gfn.js";
import { a as encodeResult } from "./results-D2GvF0LZ.js";
import { O as Configuration, c as WaitOptions, k as MemberChange, r as RaftNode } from "./node-DVe28TSy.js";
import { a as forceNewReplica, i as StoreLocation, n as Replica, o as openReplica, r as ReplicaOptions, t as OpenReplicaOptions } from "./replica-DA9Y7aRr.js";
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
