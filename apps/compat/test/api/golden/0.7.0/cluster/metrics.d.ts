import { s as Cluster } from "./cluster-BInKtWD1.js";
import { RaftStatus } from "@ds/raft";
import { Registry } from "prom-client";
declare class ClusterMetrics implements Disposable {
    #private;
    readonly registry: Registry;
    constructor(cluster: Omit<Cluster, "objects" | "store" | "stores"> & Partial<Cluster>);
    get contentType(): string;
    text(): Promise<string>;
    close(): void;
    [Symbol.dispose](): void;
}
declare class HistogramBuffer {
    #private;
    constructor(observe: (seconds: number) => void);
    add(seconds: number): void;
    flush(): void;
}
interface RaftMetricsSource {
    status(): RaftStatus;
    transportStatus(): unknown;
}
declare function addRaftMetrics(registry: Registry, node: RaftMetricsSource): () => void;
export { ClusterMetrics, HistogramBuffer, type RaftMetricsSource, addRaftMetrics };
