import { v as RaftLog } from "./node-yUXUKNfA.js";
import { NodeId } from "@ds/transport";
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
export { ForceNewClusterResult as n, forceNewCluster as r, ForceNewClusterOptions as t };
