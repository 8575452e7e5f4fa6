import { Clock } from "@ds/clock";
import { FileSystem } from "@ds/storage";
import { CodedError } from "@ds/internal";
interface AuditEntry {
    readonly time: string;
    readonly event: "change" | "refusal";
    readonly action: string;
    readonly token?: string | undefined;
    readonly address?: string | undefined;
    readonly omitted?: number | undefined;
}
type ClusterErrorCode = "CLUSTER_CONFLICT" | "CLUSTER_LOCK_LOST" | "CLUSTER_REENTRANT" | "CLUSTER_NOT_CONNECTED" | "CLUSTER_INVALID_BACKUP" | "CLUSTER_RESTORE_REJECTED" | "CLUSTER_STORE_NOT_FOUND" | "CLUSTER_STORE_CONFLICT" | "CLUSTER_POSITION_EXPIRED" | "CLUSTER_UNSAFE_CHANGE" | "CLUSTER_STALLED" | "CLUSTER_TIMEOUT" | "CLUSTER_FOREIGN_DISK" | "CLUSTER_UNAUTHENTICATED" | "CLUSTER_PERMISSION_DENIED" | "CLUSTER_CLOSED";
interface ClusterErrorOptions extends ErrorOptions {
    readonly version?: number | undefined;
    readonly key?: string | undefined;
}
declare class ClusterError extends CodedError<ClusterErrorCode> {
    protected static override readonly codePrefix = "CLUSTER_";
    override readonly name = "ClusterError";
    readonly version: number | undefined;
    readonly key: string | undefined;
    constructor(code: ClusterErrorCode, message: string, options?: ClusterErrorOptions);
}
export { AuditEntry as i, ClusterErrorCode as n, ClusterErrorOptions as r, ClusterError as t };
