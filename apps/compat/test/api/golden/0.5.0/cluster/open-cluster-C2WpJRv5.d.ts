import { A as MergeFunction, s as Cluster, v as MemberHandle } from "./cluster-wSGlRXjP.js";
import { Transport } from "@ds/transport";
interface ClusterTls {
    readonly cert: string;
    readonly key: string;
    readonly ca?: string | undefined;
}
interface OpenClusterOptions {
    readonly name: string;
    readonly directory: string;
    readonly self?: string | undefined;
    readonly members?: Readonly<Record<string, string>> | undefined;
    readonly key?: Uint8Array | string | undefined;
    readonly token?: string | readonly string[] | undefined;
    readonly tls?: ClusterTls | undefined;
    readonly listen?: {
        readonly host?: string;
        readonly port: number;
    } | undefined;
    readonly leaseMs?: number | undefined;
    readonly nonVoters?: readonly string[] | undefined;
    readonly zone?: string | undefined;
    readonly merges?: Readonly<Record<string, MergeFunction>> | undefined;
    readonly onProblem?: ((problem: string) => void) | undefined;
}
interface OpenClusterWithTransportOptions extends Pick<OpenClusterOptions, "name" | "directory" | "leaseMs" | "nonVoters" | "zone" | "merges" | "onProblem"> {
    readonly transport: Transport;
    readonly members: readonly string[];
    readonly self?: string | undefined;
}
declare function openCluster(options: OpenClusterOptions | OpenClusterWithTransportOptions): Promise<MemberHandle>;
declare function openCluster(options: OpenClusterOptions | OpenClusterWithTransportOptions): Promise<Cluster>;
export { openCluster as i, OpenClusterOptions as n, OpenClusterWithTransportOptions as r, ClusterTls as t };
