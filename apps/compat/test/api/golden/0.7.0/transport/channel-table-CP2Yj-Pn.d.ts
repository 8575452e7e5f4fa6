import { a as PeerEvent, i as NodeId, l as TransportStatus, o as Rejection, s as SendResult, t as Channel, u as Unsubscribe } from "./transport-xG7uwgqD.js";
type HandlerErrorListener = (error: unknown) => void;
interface ChannelTableOptions {
    readonly maxMessageBytes: number;
    readonly submit: (to: NodeId, channel: string, message: unknown, bytes: number) => SendResult;
    readonly onHandlerError?: HandlerErrorListener | undefined;
    readonly onRejected?: ((rejection: Rejection) => void) | undefined;
}
declare class Listeners<A extends readonly unknown[]> {
    #private;
    constructor(onError?: HandlerErrorListener);
    get size(): number;
    add(listener: (...args: A) => void): Unsubscribe;
    emit(...args: A): void;
    clear(): void;
}
declare class ChannelTable {
    #private;
    constructor(options: ChannelTableOptions);
    get closed(): boolean;
    counts(): Pick<TransportStatus, "sent" | "delivered" | "dropped" | "lastRejection">;
    onPeer(listener: (event: PeerEvent) => void): Unsubscribe;
    peerChanged(event: PeerEvent): void;
    open<M>(name: string, decode: (plain: unknown) => M): Channel<M>;
    acceptsViews(name: string): boolean;
    deliver(from: NodeId, name: string, plain: unknown): void;
    drain(peer: NodeId): void;
    close(): void;
    checkOpen(): void;
}
declare function checkNodeId(id: NodeId): void;
export { checkNodeId as a, Listeners as i, ChannelTableOptions as n, HandlerErrorListener as r, ChannelTable as t };
