import { l as ClusterHandle, y as MemberHandle } from "./cluster-BInKtWD1.js";
import { Clock } from "@ds/clock";
import { MemoryNetwork } from "@ds/transport/memory";
interface MemoryClusterOptions {
    readonly members?: readonly string[] | undefined;
    readonly clock?: Clock | undefined;
    readonly leaseMs?: number | undefined;
}
interface MemoryCluster extends AsyncDisposable {
    readonly members: Readonly<Record<string, MemberHandle>>;
    readonly network: MemoryNetwork;
    connect(): ClusterHandle;
    close(): Promise<void>;
}
declare function openMemoryCluster(options?: MemoryClusterOptions): Promise<MemoryCluster>;
export { MemoryCluster, MemoryClusterOptions, openMemoryCluster };
