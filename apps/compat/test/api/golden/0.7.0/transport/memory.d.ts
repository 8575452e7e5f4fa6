import { r as HandlerErrorListener } from "./channel-table-CP2Yj-Pn.js";
import { c as Transport, i as NodeId } from "./transport-xG7uwgqD.js";
import { Clock } from "@ds/clock";
interface MemoryNetworkOptions {
    readonly clock?: Clock;
    readonly latencyMs?: number;
    readonly maxMessageBytes?: number;
    readonly maxQueuedBytes?: number;
    readonly onHandlerError?: HandlerErrorListener;
}
declare class MemoryNetwork {
    #private;
    constructor(options?: MemoryNetworkOptions);
    join(id: NodeId): Transport;
    cut(a: NodeId, b: NodeId): void;
    heal(a: NodeId, b: NodeId): void;
}
export { MemoryNetwork, MemoryNetworkOptions };
