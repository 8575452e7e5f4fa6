import { a as BrowserTransportOptions, d as WebSocketTransportErrorCode, f as WebSocketTransportErrorOptions, l as ProblemListener, o as Carrier, p as RefusalReason, t as BrowserTransport, u as WebSocketTransportError } from "./browser-transport-CTlCe8gA.js";
import { Clock } from "@ds/clock";
import { BackoffOptions } from "@ds/resilience";
import { HandlerErrorListener, NodeId, Transport, TransportStatus } from "@ds/transport";
type Pem = {
    readonly cert: string;
    readonly key: string;
    readonly ca?: string;
};
type ReadFile = (path: string) => Uint8Array;
interface CertificatesOptions {
    readonly tls: {
        readonly cert: string;
        readonly key: string;
        readonly ca?: string | undefined;
    };
    readonly readFile: ReadFile;
    readonly host?: string | undefined;
    readonly labels?: Readonly<Record<keyof Pem, string>> | undefined;
    readonly clock?: Clock | undefined;
    readonly onChange?: ((pem: Pem) => void) | undefined;
    readonly onProblem: (problem: string) => void;
}
declare class Certificates {
    #private;
    constructor(options: CertificatesOptions);
    get pem(): Pem;
    reload(): void;
}
declare function readPem(readFile: ReadFile, part: keyof Pem, given: string, label?: string, nowMs?: number): string;
interface TokenOwner {
    readonly id: string;
    readonly until: AbortSignal;
}
declare class ClientTokens {
    #private;
    constructor(secrets: ReadonlyMap<string, string>);
    replace(secrets: ReadonlyMap<string, string>): void;
    ownerOf(secret: string): TokenOwner | undefined;
}
interface DialTls {
    readonly ca?: string | Uint8Array;
    readonly cert?: string | Uint8Array;
    readonly key?: string | Uint8Array;
}
interface ClientTransportOptions extends Omit<BrowserTransportOptions, "WebSocket"> {
    readonly ca?: string | Uint8Array;
}
type ClientTransport = BrowserTransport;
declare function openClientTransport(options: ClientTransportOptions): ClientTransport;
interface UpgradingServer {
    on(event: "upgrade", listener: (...args: unknown[]) => void): unknown;
    off(event: "upgrade", listener: (...args: unknown[]) => void): unknown;
    listeners(event: "upgrade"): unknown[];
    address(): unknown;
}
interface ServerTls {
    readonly cert: string | Uint8Array;
    readonly key: string | Uint8Array;
}
interface OwnPort {
    readonly host?: string;
    readonly port: number;
    readonly tls?: (() => ServerTls) | undefined;
}
interface SharedServer {
    readonly server: UpgradingServer;
    readonly path?: string | undefined;
}
type ListenOn = OwnPort | SharedServer;
interface UpgradeRequest {
    readonly url: string;
    readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
    readonly cookies: Readonly<Record<string, string>>;
    readonly address: string | undefined;
}
interface ClientIdentity {
    readonly id: string;
    readonly until?: AbortSignal | undefined;
}
interface ClientHandshakeInfo extends UpgradeRequest {
    readonly signal: AbortSignal;
}
interface ClientHandshakeSignal extends ClientHandshakeInfo, AbortSignal {
}
interface ClientListenerOptions {
    readonly self: NodeId;
    readonly listen: ListenOn;
    readonly authenticate: (token: string, opening: ClientHandshakeSignal) => ClientIdentity | undefined | Promise<ClientIdentity | undefined>;
    readonly origins?: readonly string[];
    readonly fallbacks?: readonly ("sse" | "polling")[];
    readonly clock?: Clock;
    readonly heartbeatIntervalMs?: number;
    readonly heartbeatMs?: number;
    readonly deadAfterMs?: number;
    readonly handshakeTimeoutMs?: number;
    readonly maxMessageBytes?: number;
    readonly maxFrameBytes?: number;
    readonly maxQueuedBytes?: number;
    readonly maxClients?: number;
    readonly maxPerIdentity?: number;
    readonly maxHandshakes?: number;
    readonly onHandlerError?: HandlerErrorListener;
    readonly onProblem?: ProblemListener;
    readonly signal?: AbortSignal;
}
interface ClientListenerStatus extends TransportStatus {
    readonly refused: Readonly<Record<RefusalReason, number>>;
}
interface ClientListener extends Transport, AsyncDisposable {
    readonly port: number;
    identityOf(client: NodeId): string | undefined;
    addressOf?(client: NodeId): string | undefined;
    status(): ClientListenerStatus;
}
declare function openClientListener(options: ClientListenerOptions): Promise<ClientListener>;
declare const openClientDoor: typeof openClientListener;
type ClientDoor = ClientListener;
type ClientDoorOptions = ClientListenerOptions;
type ClientDoorStatus = ClientListenerStatus;
type ClientOpening = ClientHandshakeInfo;
type ClientOpeningSignal = ClientHandshakeSignal;
type OpeningRequest = UpgradeRequest;
interface WebSocketTransportOptions {
    readonly self: NodeId;
    readonly listen?: ListenOn;
    readonly peers?: Readonly<Record<NodeId, string>>;
    readonly key: Uint8Array;
    readonly acceptedKeys?: readonly Uint8Array[] | undefined;
    readonly accept?: (id: NodeId) => boolean;
    readonly ca?: string | Uint8Array;
    readonly tls?: () => DialTls;
    readonly clock?: Clock;
    readonly random?: () => number;
    readonly heartbeatIntervalMs?: number;
    readonly heartbeatMs?: number;
    readonly deadAfterMs?: number;
    readonly handshakeTimeoutMs?: number;
    readonly maxMessageBytes?: number;
    readonly maxFrameBytes?: number;
    readonly maxQueuedBytes?: number;
    readonly maxConnections?: number;
    readonly maxHandshakes?: number;
    readonly backoff?: Omit<BackoffOptions, "random">;
    readonly onHandlerError?: HandlerErrorListener;
    readonly onProblem?: ProblemListener;
    readonly signal?: AbortSignal;
}
interface PeerLink {
    readonly url: string | undefined;
    readonly state: "up" | "connecting" | "waiting";
    readonly failures: number;
    readonly problem: string | undefined;
}
interface WebSocketTransportStatus extends TransportStatus {
    readonly refused: Readonly<Record<RefusalReason, number>>;
    readonly links: Readonly<Record<NodeId, PeerLink>>;
}
interface WebSocketTransport extends Transport, AsyncDisposable {
    readonly port: number | undefined;
    readonly server: UpgradingServer | undefined;
    setPeer(id: NodeId, url: string): void;
    removePeer(id: NodeId): void;
    problemWith(peer: NodeId): Error | undefined;
    status(): WebSocketTransportStatus;
}
declare function openWebSocketTransport(options: WebSocketTransportOptions): Promise<WebSocketTransport>;
export { type Carrier, Certificates, type CertificatesOptions, ClientDoor, ClientDoorOptions, ClientDoorStatus, type ClientHandshakeInfo, type ClientHandshakeSignal, type ClientIdentity, type ClientListener, type ClientListenerOptions, type ClientListenerStatus, ClientOpening, ClientOpeningSignal, ClientTokens, type ClientTransport, type ClientTransportOptions, type DialTls, type ListenOn, OpeningRequest, type OwnPort, type PeerLink, type Pem, type ProblemListener, type RefusalReason, type ServerTls, type SharedServer, type TokenOwner, type UpgradeRequest, type UpgradingServer, type WebSocketTransport, WebSocketTransportError, type WebSocketTransportErrorCode, type WebSocketTransportErrorOptions, type WebSocketTransportOptions, type WebSocketTransportStatus, openClientDoor, openClientListener, openClientTransport, openWebSocketTransport, readPem };
