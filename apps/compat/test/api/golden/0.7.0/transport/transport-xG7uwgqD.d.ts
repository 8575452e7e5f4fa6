type NodeId = string;
type SendResult = "queued" | "saturated" | "unreachable";
type Unsubscribe = () => void;
interface PeerEvent {
    readonly kind: "up" | "down";
    readonly peer: NodeId;
    readonly incarnation: number;
}
interface DroppedCounts {
    readonly rejected: number;
    readonly noChannel: number;
}
interface TransportStatus {
    readonly self: NodeId;
    readonly peers: readonly NodeId[];
    readonly sent: number;
    readonly delivered: number;
    readonly dropped: DroppedCounts;
    readonly lastRejection?: Rejection | undefined;
}
interface Rejection {
    readonly from: NodeId;
    readonly channel: string;
    readonly error: unknown;
}
interface Channel<M> {
    readonly name: string;
    send(to: NodeId, message: M): SendResult;
    onDrain(listener: (peer: NodeId) => void): Unsubscribe;
    onMessage(handle: (from: NodeId, message: M) => void): Unsubscribe;
    close(): void;
    isClosed(): boolean;
}
interface Transport {
    readonly self: NodeId;
    readonly maxMessageBytes: number;
    channel<M>(name: string, decode: (plain: unknown) => M): Channel<M>;
    peers(): Iterable<NodeId>;
    onPeer(listener: (event: PeerEvent) => void): Unsubscribe;
    problemWith?(peer: NodeId): Error | undefined;
    flush?(): void;
    setPeer?(id: NodeId, address: string): void;
    removePeer?(id: NodeId): void;
    status(): TransportStatus;
    close(): Promise<void>;
}
declare const MAX_PLAIN_DEPTH = 64;
declare function measurePlain(message: unknown): number;
declare function copyPlain<M>(message: M): M;
export { PeerEvent as a, Transport as c, copyPlain as d, measurePlain as f, NodeId as i, TransportStatus as l, DroppedCounts as n, Rejection as o, MAX_PLAIN_DEPTH as r, SendResult as s, Channel as t, Unsubscribe as u };
