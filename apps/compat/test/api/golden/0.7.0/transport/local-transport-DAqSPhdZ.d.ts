import { r as HandlerErrorListener } from "./channel-table-CP2Yj-Pn.js";
import { i as NodeId } from "./transport-xG7uwgqD.js";
import { Clock } from "@ds/clock";
interface LocalTransportOptions {
    readonly self: NodeId;
    readonly network?: string | undefined;
    readonly joinTimeoutMs?: number | undefined;
    readonly maxMessageBytes?: number | undefined;
    readonly maxQueuedBytes?: number | undefined;
    readonly clock?: Clock | undefined;
    readonly onHandlerError?: HandlerErrorListener | undefined;
}
export { LocalTransportOptions as t };
