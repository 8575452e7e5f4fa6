import { D as SessionTag, a as RaftNodeOptions, f as StateMachine, i as RaftNode, y as RaftLog } from "./node-15ptEPxC.js";
import { Clock } from "@ds/clock";
import { NodeId, Transport } from "@ds/transport";
import { FileSystem, KeyValueStore } from "@ds/storage";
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
interface StoreLocation {
    readonly fileSystem: FileSystem;
    readonly directory: string;
}
interface ReplicaOptions extends StoreLocation {
    readonly self: NodeId;
    readonly clusterId: string;
    readonly openStore: (location: StoreLocation) => Promise<KeyValueStore>;
    readonly logDirectoryName?: string | undefined;
    readonly segmentBytes?: number | undefined;
    readonly random?: (() => number) | undefined;
}
interface OpenReplicaOptions<Machine extends StateMachine> extends ReplicaOptions {
    readonly openMachine: (store: KeyValueStore) => Promise<Machine>;
    readonly raft: Omit<RaftNodeOptions, "self" | "clusterId" | "log" | "machine">;
}
interface Replica<Machine extends StateMachine> {
    readonly node: RaftNode;
    readonly machine: Machine;
    readonly log: RaftLog;
    readonly store: KeyValueStore;
}
declare function openReplica<Machine extends StateMachine>(options: OpenReplicaOptions<Machine>): Promise<Replica<Machine>>;
declare function forceNewReplica(options: ReplicaOptions): Promise<ForceNewClusterResult>;
export { forceNewReplica as a, ForceNewClusterResult as c, Interceptor as d, ServeClientsOptions as f, ClientResponse as h, StoreLocation as i, forceNewCluster as l, ClientRequest as m, Replica as n, openReplica as o, serveClients as p, ReplicaOptions as r, ForceNewClusterOptions as s, OpenReplicaOptions as t, ClientServer as u };
