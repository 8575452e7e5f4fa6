import { Clock } from "@ds/clock";
import { Configuration, MemberChange, RaftNode, RaftNodeOptions } from "@ds/raft";
import { RequestContext, Requests, RequestsOptions, Transport } from "@ds/transport";
import { KeyValueStore } from "@ds/storage";
import { LeaderRouter, MemberChangerOptions, ReplicaOptions, RoutedCall } from "@ds/raft/server";
import { CoordinationMachine, CoordinationMachineOptions } from "@ds/raft/coordination";
interface CoreOptions extends ReplicaOptions {
    readonly members: readonly string[];
    readonly address?: string | undefined;
    readonly transport: Transport;
    readonly clock: Clock;
    readonly machine?: Omit<CoordinationMachineOptions, "store" | "maxKeyBytes"> | undefined;
    readonly raft?: Partial<RaftNodeOptions> | undefined;
}
interface CoreParts {
    readonly node: RaftNode;
    readonly machine: CoordinationMachine;
    readonly store: Pick<KeyValueStore, "status" | "close">;
    readonly transport: Transport;
    readonly clock: Clock;
    readonly random: () => number;
    readonly disk?: number | undefined;
}
declare function openCore<Member>(options: CoreOptions, assemble: (parts: CoreParts) => Member): Promise<Member>;
interface LeaderProtocol<Request, Response> extends Omit<RequestsOptions<Request, Response>, "transport" | "clock" | "random"> {
    readonly respond: (request: Request, context: RequestContext) => Response | Promise<Response>;
    readonly isTransient?: ((error: unknown) => boolean) | undefined;
    readonly translateError?: ((error: unknown) => unknown) | undefined;
}
interface ChannelCall<Result> extends RoutedCall<Result> {
    readonly endsMs?: number | undefined;
    readonly signal?: AbortSignal | undefined;
}
declare class LeaderChannel<Request, Response> {
    #private;
    readonly router: LeaderRouter;
    readonly requests: Requests<Request, Response>;
    forwarded: number;
    constructor(parts: CoreParts, protocol: LeaderProtocol<Request, Response>);
    route<Result>(call: ChannelCall<Result>, local: () => Promise<Result>, request: Request, resultOf: (response: Response, leader: string) => Result): void;
    close(): void;
}
interface MembershipOptions extends Pick<MemberChangerOptions, "connectTimeoutMs" | "supersededError"> {
    readonly changeTimeoutMs?: number | undefined;
    readonly removalChannel?: string | undefined;
}
declare class Membership {
    #private;
    constructor(parts: CoreParts, options?: MembershipOptions);
    get isMember(): boolean;
    get wasRemoved(): boolean;
    change(changes: readonly MemberChange[], caller?: AbortSignal): Promise<Configuration>;
    close(reason?: Error): void;
}
export { type ChannelCall, type CoreOptions, type CoreParts, LeaderChannel, type LeaderProtocol, Membership, type MembershipOptions, openCore };
