import { a as Cluster, o as ClusterClient } from "./cluster-B4h1joz6.js";
import { Clock } from "@ds/clock";
import { MemoryNetwork } from "@ds/transport/memory";
interface MemoryClusterOptions {
    readonly members?: readonly string[] | undefined;
    readonly clock?: Clock | undefined;
    readonly leaseMs?: number | undefined;
}
interface MemoryCluster extends AsyncDisposable {
    readonly members: Readonly<Record<string, Cluster>>;
    readonly network: MemoryNetwork;
    connect(): ClusterClient;
    close(): Promise<void>;
}
declare function openMemoryCluster(options?: MemoryClusterOptions): Promise<MemoryCluster>;
export { MemoryCluster, MemoryClusterOptions, openMemoryCluster };
