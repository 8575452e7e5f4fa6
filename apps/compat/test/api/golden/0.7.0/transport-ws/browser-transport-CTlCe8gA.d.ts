import { Clock } from "@ds/clock";
import { BackoffOptions } from "@ds/resilience";
import { HandlerErrorListener, NodeId, Transport, TransportStatus } from "@ds/transport";
import { CodedError } from "@ds/internal";
type RefusalReason = keyof typeof CLOSE_CODES;
declare const CLOSE_CODES: {
    readonly "bad-hello": 4000;
    readonly "wrong-version": 4001;
    readonly "wrong-node": 4002;
    readonly self: 4003;
    readonly "wrong-key": 4004;
    readonly "not-accepted": 4005;
    readonly "duplicate-id": 4006;
    readonly superseded: 4007;
    readonly "too-many-connections": 4008;
    readonly "too-many-handshakes": 4009;
    readonly "handshake-timeout": 4010;
    readonly "not-a-websocket": 4011;
    readonly "bad-frame": 4012;
    readonly "too-deep": 4013;
    readonly "too-large": 4014;
    readonly "wrong-token": 4015;
    readonly "wrong-name": 4016;
    readonly "too-many-clients": 4017;
    readonly "too-slow": 4018;
};
type WebSocketTransportErrorCode = "WS_TRANSPORT_PORT_IN_USE" | "WS_TRANSPORT_CANNOT_LISTEN" | "WS_TRANSPORT_NOT_CONNECTED" | "WS_TRANSPORT_UNTRUSTED" | "WS_TRANSPORT_REFUSED" | "WS_TRANSPORT_UNDECODABLE";
interface WebSocketTransportErrorOptions extends ErrorOptions {
    readonly peer?: NodeId | undefined;
    readonly reason?: RefusalReason | undefined;
}
declare class WebSocketTransportError extends CodedError<WebSocketTransportErrorCode> {
    protected static override readonly codePrefix = "WS_TRANSPORT_";
    override readonly name = "WebSocketTransportError";
    readonly peer: NodeId | undefined;
    readonly reason: RefusalReason | undefined;
    constructor(code: WebSocketTransportErrorCode, message: string, { peer, reason, ...options }?: WebSocketTransportErrorOptions);
}
type ProblemListener = (problem: WebSocketTransportError) => void;
interface WebSocketLike {
    binaryType: string;
    readonly bufferedAmount: number;
    send(data: Uint8Array<ArrayBuffer>): void;
    close(code?: number, reason?: string): void;
    onopen: ((event: never) => void) | null;
    onmessage: ((event: never) => void) | null;
    onclose: ((event: never) => void) | null;
    onerror: ((event: never) => void) | null;
}
type WebSocketConstructor = new (url: string) => WebSocketLike;
type Carrier = "websocket" | "sse" | "polling";
interface BrowserTransportOptions {
    readonly self: NodeId;
    readonly nodes: Readonly<Record<NodeId, string>>;
    readonly token?: string | ((signal: AbortSignal) => string | Promise<string>);
    readonly carriers?: readonly Carrier[];
    readonly WebSocket?: WebSocketConstructor;
    readonly clock?: Clock;
    readonly random?: () => number;
    readonly heartbeatIntervalMs?: number;
    readonly heartbeatMs?: number;
    readonly deadAfterMs?: number;
    readonly handshakeTimeoutMs?: number;
    readonly maxMessageBytes?: number;
    readonly maxFrameBytes?: number;
    readonly maxQueuedBytes?: number;
    readonly backoff?: Omit<BackoffOptions, "random">;
    readonly onHandlerError?: HandlerErrorListener;
    readonly onProblem?: ProblemListener;
}
interface NodeLink {
    readonly state: "up" | "connecting" | "waiting";
    readonly carrier?: Carrier;
    readonly failures: number;
    readonly problem: string | undefined;
}
interface BrowserTransportStatus extends TransportStatus {
    readonly refused: Readonly<Record<RefusalReason, number>>;
    readonly links: Readonly<Record<NodeId, NodeLink>>;
}
interface BrowserTransport extends Transport, AsyncDisposable {
    problemWith(peer: NodeId): Error | undefined;
    status(): BrowserTransportStatus;
    reconnect(): void;
    setNode?(id: NodeId, url: string): void;
    removeNode?(id: NodeId): void;
}
declare function openBrowserTransport(options: BrowserTransportOptions): BrowserTransport;
export { BrowserTransportOptions as a, WebSocketLike as c, WebSocketTransportErrorCode as d, WebSocketTransportErrorOptions as f, NodeLink as i, ProblemListener as l, BrowserTransportStatus as n, Carrier as o, RefusalReason as p, openBrowserTransport as r, WebSocketConstructor as s, BrowserTransport as t, WebSocketTransportError as u };
