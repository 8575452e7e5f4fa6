import { E as SessionTag, r as RaftNode, v as RaftLog } from "./node-DVe28TSy.js";
import { Clock } from "@ds/clock";
import { NodeId, Transport } from "@ds/transport";
interface ProposeRequest {
    readonly kind: "propose";
    readonly command: Uint8Array;
    readonly tag: SessionTag;
}
type ClientRequest = {
    readonly kind: "register";
} | ProposeRequest | {
    readonly kind: "query";
    readonly query: Uint8Array;
    readonly maxStalenessMs: number;
};
type ClientResponse = {
    readonly kind: "session";
    readonly session: number;
} | {
    readonly kind: "result";
    readonly result: Uint8Array;
} | {
    readonly kind: "not-leader";
    readonly leader: NodeId | undefined;
} | {
    readonly kind: "uncertain";
} | {
    readonly kind: "omitted";
} | {
    readonly kind: "overloaded";
} | {
    readonly kind: "expired";
} | {
    readonly kind: "refused";
    readonly reason: string;
} | {
    readonly kind: "too-large";
    readonly reason: string;
} | {
    readonly kind: "other-group";
};
interface ServeClientsOptions {
    readonly node: RaftNode;
    readonly transport: Transport;
    readonly clock?: Clock;
    readonly random?: () => number;
    readonly query: (query: Uint8Array) => Uint8Array | Promise<Uint8Array>;
    readonly authorize?: ((command: Uint8Array) => void) | undefined;
    readonly name?: string;
    readonly channelName?: string;
    readonly maxServing?: number;
}
interface ClientServer extends Disposable {
    (): void;
    status(): {
        readonly state: "open" | "closed";
    };
    close(): void;
}
declare function serveClients(given: ServeClientsOptions): ClientServer;
type Interceptor = (client: NodeId, request: ClientRequest, serve: (request: ClientRequest) => Promise<ClientResponse>) => Promise<ClientResponse>;
interface ForceNewClusterOptions {
    readonly log: RaftLog;
    readonly self: NodeId;
    readonly appliedIndex?: number;
    readonly random?: () => number;
}
interface ForceNewClusterResult {
    readonly keptIndex: number;
    readonly lostEntries: number;
}
declare function forceNewCluster(options: ForceNewClusterOptions): Promise<ForceNewClusterResult>;
export { Interceptor as a, ClientRequest as c, ClientServer as i, ClientResponse as l, ForceNewClusterResult as n, ServeClientsOptions as o, forceNewCluster as r, serveClients as s, ForceNewClusterOptions as t };
