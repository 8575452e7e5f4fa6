import { a as checkNodeId, i as Listeners, n as ChannelTableOptions, r as HandlerErrorListener, t as ChannelTable } from "./channel-table-CP2Yj-Pn.js";
import { n as TransportErrorCode, r as TransportErrorOptions, t as TransportError } from "./errors-l3gBXZXJ.js";
import { a as PeerEvent, c as Transport, d as copyPlain, f as measurePlain, i as NodeId, l as TransportStatus, n as DroppedCounts, o as Rejection, r as MAX_PLAIN_DEPTH, s as SendResult, t as Channel, u as Unsubscribe } from "./transport-xG7uwgqD.js";
import { Clock } from "@ds/clock";
declare function auxiliary<M>(decode: (plain: unknown) => M): (plain: unknown) => M;
declare function isTracingRequests(): boolean;
interface RequestOptions {
    readonly timeoutMs: number;
    readonly signal?: AbortSignal | undefined;
    readonly wait?: boolean | undefined;
}
interface RequestContext {
    readonly signal: AbortSignal;
}
type RequestHandler<Request, Response> = (from: NodeId, request: Request, context: RequestContext) => Response | Promise<Response>;
interface RequestsOptions<Request, Response> {
    readonly transport: Pick<Transport, "channel" | "onPeer" | "problemWith"> & Partial<Pick<Transport, "self" | "maxMessageBytes" | "flush">>;
    readonly clock: Clock;
    readonly name: string;
    readonly decodeRequest: (plain: unknown) => Request;
    readonly decodeResponse: (plain: unknown) => Response;
    readonly random?: () => number;
    readonly maxPending?: number;
    readonly maxServing?: number;
    readonly maxHeldBytes?: number;
}
interface RequestsStatus {
    readonly pending: number;
    readonly serving: number;
    readonly heldBytes: number;
    readonly lostResponses: number;
}
declare class Requests<Request, Response> implements Disposable {
    #private;
    constructor(options: RequestsOptions<Request, Response>);
    request(to: NodeId, body: Request, options: RequestOptions): Promise<Response>;
    serve(handle: RequestHandler<Request, Response>): Unsubscribe;
    status(): RequestsStatus;
    isClosed(): boolean;
    close(): void;
    [Symbol.dispose](): void;
}
declare function zeroCopy<M>(decode: (plain: unknown) => M): (plain: unknown) => M;
export { type Channel, ChannelTable, type ChannelTableOptions, type DroppedCounts, type HandlerErrorListener, Listeners, MAX_PLAIN_DEPTH, type NodeId, type PeerEvent, type Rejection, type RequestContext, type RequestHandler, type RequestOptions, Requests, type RequestsOptions, type RequestsStatus, type SendResult, type Transport, TransportError, type TransportErrorCode, type TransportErrorOptions, type TransportStatus, type Unsubscribe, auxiliary, checkNodeId, copyPlain, isTracingRequests, measurePlain, zeroCopy };
