import { i as RaftNode } from "./node-15ptEPxC.js";
import { d as Interceptor, f as ServeClientsOptions } from "./replica-vm4Ryfjn.js";
import { Clock } from "@ds/clock";
import { NodeId, Transport } from "@ds/transport";
import { BackoffOptions } from "@ds/resilience";
interface RaftClientOptions {
    readonly servers: readonly NodeId[];
    readonly transport: Transport;
    readonly member?: RaftNode | undefined;
    readonly query?: ServeClientsOptions["query"] | undefined;
    readonly proxy?: ProxyOptions | undefined;
    readonly door?: ProxyOptions | undefined;
    readonly clock?: Clock;
    readonly random?: () => number;
    readonly timeoutMs?: number;
    readonly backoff?: BackoffOptions;
    readonly name?: string;
    readonly channelName?: string;
    readonly onProblem?: (problem: string) => void;
}
type ProxyOptions = Pick<ServeClientsOptions, "transport" | "query" | "authorize"> & {
    readonly intercept?: Interceptor | undefined;
};
interface CallOptions {
    readonly signal?: AbortSignal | undefined;
}
interface RaftClientStatus {
    readonly state: "open" | "closed";
    readonly server: NodeId;
    readonly servers: readonly NodeId[];
    readonly problem: string | undefined;
}
interface QueryOptions extends CallOptions {
    readonly maxStalenessMs?: number | undefined;
    readonly preferLeader?: boolean | undefined;
}
declare class RaftClient implements Disposable {
    #private;
    constructor(given: RaftClientOptions);
    propose(command: Uint8Array, options?: CallOptions): Promise<Uint8Array>;
    query(query: Uint8Array, options?: QueryOptions): Promise<Uint8Array>;
    setServers(servers: readonly NodeId[]): void;
    setLeader(leader: NodeId): void;
    status(): RaftClientStatus;
    close(): void;
    [Symbol.dispose](): void;
}
export { RaftClientStatus as i, RaftClient as n, RaftClientOptions as r, CallOptions as t };
