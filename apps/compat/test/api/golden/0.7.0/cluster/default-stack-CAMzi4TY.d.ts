import { N as MergeFunction } from "./cluster-BInKtWD1.js";
import { i as AuditEntry } from "./errors-BWbpFK9j.js";
import { Clock } from "@ds/clock";
import { RaftNode } from "@ds/raft";
import { Transport } from "@ds/transport";
import { CoordinationMachine } from "@ds/raft/coordination";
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
    readonly key?: Uint8Array | string | readonly (Uint8Array | string)[] | undefined;
    readonly token?: string | readonly string[] | undefined;
    readonly tls?: ClusterTls | undefined;
    readonly listen?: {
        readonly host?: string;
        readonly port: number;
    } | undefined;
    readonly leaseMs?: number | undefined;
    readonly nonVoters?: readonly string[] | undefined;
    readonly zone?: string | undefined;
    readonly leaderZone?: string | undefined;
    readonly electionTimeoutMs?: number | undefined;
    readonly leaseReads?: boolean | undefined;
    readonly merges?: Readonly<Record<string, MergeFunction>> | undefined;
    readonly thread?: boolean | {
        readonly module: string | URL;
    } | undefined;
    readonly onProblem?: ((problem: string) => void) | undefined;
    readonly onAudit?: ((entry: AuditEntry) => void) | undefined;
}
interface OpenClusterWithTransportOptions extends Pick<OpenClusterOptions, "name" | "directory" | "leaseMs" | "nonVoters" | "zone" | "leaderZone" | "electionTimeoutMs" | "leaseReads" | "merges" | "onProblem" | "onAudit"> {
    readonly transport: Transport;
    readonly members: readonly string[];
    readonly self?: string | undefined;
}
export { OpenClusterOptions as n, OpenClusterWithTransportOptions as r, ClusterTls as t };
