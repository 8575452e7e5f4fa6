import { r as RaftNode } from "./node-yUXUKNfA.js";
import { Clock } from "@ds/clock";
import { KvProblem } from "@ds/kv";
import { NodeId, Transport, Unsubscribe } from "@ds/transport";
import { BackoffOptions } from "@ds/resilience";
interface ServeClientsOptions {
    readonly node: RaftNode;
    readonly transport: Transport;
    readonly clock?: Clock;
    readonly random?: () => number;
    readonly query: (query: Uint8Array) => Uint8Array | Promise<Uint8Array>;
    readonly authorize?: ((command: Uint8Array) => void) | undefined;
    readonly channelName?: string;
    readonly maxServing?: number;
}
declare function serveClients(options: ServeClientsOptions): () => void;
interface RaftClientOptions {
    readonly servers: readonly NodeId[];
    readonly transport: Transport;
    readonly member?: RaftNode | undefined;
    readonly proxy?: ProxyOptions | undefined;
    readonly door?: ProxyOptions | undefined;
    readonly clock?: Clock;
    readonly random?: () => number;
    readonly timeoutMs?: number;
    readonly backoff?: BackoffOptions;
    readonly channelName?: string;
    readonly onProblem?: (problem: string) => void;
}
type ProxyOptions = Pick<ServeClientsOptions, "transport" | "query" | "authorize">;
interface CallOptions {
    readonly signal?: AbortSignal | undefined;
}
interface QueryOptions extends CallOptions {
    readonly maxStalenessMs?: number | undefined;
    readonly preferLeader?: boolean | undefined;
}
declare class RaftClient {
    #private;
    constructor(given: RaftClientOptions);
    propose(command: Uint8Array, options?: CallOptions): Promise<Uint8Array>;
    query(query: Uint8Array, options?: QueryOptions): Promise<Uint8Array>;
    setServers(servers: readonly NodeId[]): void;
    setLeader(leader: NodeId): void;
    close(): void;
}
export { serveClients as a, ServeClientsOptions as i, RaftClient as n, RaftClientOptions as r, CallOptions as t };
