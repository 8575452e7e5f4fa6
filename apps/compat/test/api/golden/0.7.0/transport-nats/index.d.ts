import { CodedError } from "@ds/internal";
import { HandlerErrorListener, NodeId, Transport, TransportStatus } from "@ds/transport";
import { Clock } from "@ds/clock";
type NatsTransportErrorCode = "NATS_TRANSPORT_UNREACHABLE" | "NATS_TRANSPORT_UNAUTHORIZED" | "NATS_TRANSPORT_FORBIDDEN" | "NATS_TRANSPORT_SERVER_ERROR" | "NATS_TRANSPORT_DUPLICATE_ID" | "NATS_TRANSPORT_REFUSED" | "NATS_TRANSPORT_PEER_LOST" | "NATS_TRANSPORT_UNDECODABLE";
type DropReason = "malformed" | "wrong-version" | "wrong-key" | "not-accepted" | "duplicate-id" | "stale" | "replayed" | "gap" | "bad-frame" | "too-deep" | "too-large";
interface NatsTransportErrorOptions extends ErrorOptions {
    readonly peer?: NodeId | undefined;
    readonly reason?: DropReason | undefined;
}
declare class NatsTransportError extends CodedError<NatsTransportErrorCode> {
    protected static override readonly codePrefix = "NATS_TRANSPORT_";
    override readonly name = "NatsTransportError";
    readonly peer: NodeId | undefined;
    readonly reason: DropReason | undefined;
    constructor(code: NatsTransportErrorCode, message: string, { peer, reason, ...options }?: NatsTransportErrorOptions);
}
interface NatsClientOptions {
    readonly timeout?: number;
    readonly reconnectTimeWait?: number;
    readonly [option: string]: any;
}
interface NatsTransportOptions {
    readonly self: NodeId;
    readonly cluster: string;
    readonly key: Uint8Array | string;
    readonly servers: string | readonly string[];
    readonly connect?: NatsClientOptions;
    readonly accept?: (id: NodeId) => boolean;
    readonly clock?: Clock;
    readonly heartbeatIntervalMs?: number;
    readonly deadAfterMs?: number;
    readonly maxMessageBytes?: number;
    readonly maxPayloadBytes?: number;
    readonly maxQueuedBytes?: number;
    readonly onHandlerError?: HandlerErrorListener;
    readonly onProblem?: (error: NatsTransportError) => void;
    readonly signal?: AbortSignal;
}
interface NatsTransportStatus extends TransportStatus {
    readonly server: string | undefined;
    readonly refused: Readonly<Record<DropReason, number>>;
    readonly queuedBytes: number;
}
interface NatsTransport extends Transport, AsyncDisposable {
    problemWith(peer: NodeId): NatsTransportError | undefined;
    flush(): void;
    status(): NatsTransportStatus;
}
declare function openNatsTransport(given: NatsTransportOptions): Promise<NatsTransport>;
interface NatsPermissions {
    readonly publish: string[];
    readonly subscribe: string[];
}
declare function natsPermissions(options: {
    readonly cluster: string;
    readonly self: NodeId;
}): NatsPermissions;
export { type DropReason, type NatsClientOptions, type NatsPermissions, type NatsTransport, NatsTransportError, type NatsTransportErrorCode, type NatsTransportOptions, type NatsTransportStatus, natsPermissions, openNatsTransport };
