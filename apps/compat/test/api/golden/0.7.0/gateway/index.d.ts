import { Clock } from "@ds/clock";
import { Period, Priority } from "@ds/ratelimit";
import { ObjectStore } from "@ds/objects";
import { CodedError } from "@ds/internal";
import { CircuitState } from "@ds/resilience";
interface PurgeTarget {
    readonly url?: string | undefined;
    readonly prefix?: string | undefined;
    readonly tag?: string | undefined;
}
interface RouteCacheSettings {
    readonly cache?: CachePolicy;
    readonly cacheMs?: number;
}
interface CachePolicy {
    readonly defaultTtlMs?: number;
    readonly staleWhileRevalidateMs?: number;
    readonly staleIfErrorMs?: number;
    readonly credentialHeaders?: readonly string[];
    readonly anonymousHeaders?: readonly string[];
    readonly ignoreCookies?: boolean;
}
interface CacheSettings {
    readonly cache?: CacheStorageSettings;
}
interface CacheStorageSettings {
    readonly maxMemoryBytes?: number;
    readonly directory?: string;
    readonly largeBodyBytes?: number;
    readonly maxObjectBytes?: number;
    readonly adminKeyHash?: string;
}
interface CacheOptions {
    readonly objects?: ObjectStore | undefined;
    readonly clock?: Clock | undefined;
}
interface PreloadOptions {
    readonly headers?: Readonly<Record<string, string>> | undefined;
    readonly timeoutMs?: number | undefined;
}
interface PreloadResult {
    readonly failed: Readonly<Record<string, string>>;
}
interface PurgeOptions {
    readonly timeoutMs?: number | undefined;
}
interface PurgeResult {
    readonly pending: readonly string[];
}
interface CacheStatus {
    readonly responses: number;
    readonly memoryBytes: number;
    readonly objectBytes: number;
}
interface CacheControls {
    purge(target: PurgeTarget, options?: PurgeOptions): Promise<PurgeResult>;
    preload(url: string, options?: PreloadOptions): Promise<PreloadResult>;
    push(url: string, body: string | Uint8Array, options?: PreloadOptions): Promise<PreloadResult>;
    cacheStatus(): CacheStatus;
}
type Outcome = "admitted" | "cached" | "limited" | "shed" | "broken";
interface Flow {
    readonly caller: string;
    readonly route: string;
    readonly outcome: Outcome;
    readonly requests: number;
}
interface AccessRecord {
    readonly time: string;
    readonly id: string;
    readonly address: string;
    readonly caller: string | undefined;
    readonly method: string;
    readonly host: string | undefined;
    readonly target: string;
    readonly protocol: string;
    readonly status: number;
    readonly bytes: number;
    readonly durationMs: number;
    readonly route: string | undefined;
    readonly backend: string | undefined;
    readonly outcome: Outcome;
    readonly error: string | undefined;
}
interface GatewayStatus {
    readonly isReady: boolean;
    readonly peers: readonly string[];
    readonly flows: readonly Flow[];
    readonly breakers: Readonly<Record<string, Readonly<Record<string, CircuitState>>>>;
}
interface HeldLock {
    readonly signal: AbortSignal;
}
interface Election {
    lead(name: string, work: (held: HeldLock) => Promise<void>, options: {
        readonly signal: AbortSignal;
    }): Promise<unknown>;
}
type ServiceSettings = readonly string[] | ServiceSource;
interface ServiceSource {
    readonly backends?: readonly string[];
    readonly dns?: string;
    readonly srv?: string;
    readonly gossip?: string;
    readonly refreshMs?: number;
    readonly healthCheck?: string | false;
}
interface Membership {
    members(): readonly {
        readonly metadata: Readonly<Record<string, string>>;
    }[];
}
interface HeaderRules {
    readonly remove?: readonly string[];
    readonly set?: Readonly<Record<string, string>>;
    readonly add?: Readonly<Record<string, string>>;
}
interface ConnectionSettings {
    readonly headersTimeoutMs?: number;
    readonly requestTimeoutMs?: number;
    readonly maxConnections?: number;
    readonly keepAliveTimeoutMs?: number;
    readonly backendKeepAliveMs?: number;
    readonly drainTimeoutMs?: number;
    readonly accessLog?: boolean;
}
interface Settings extends ConnectionSettings, CacheSettings {
    readonly gateways: Readonly<Record<string, Addresses>>;
    readonly routes: Readonly<Record<string, RouteSettings>>;
    readonly services?: Readonly<Record<string, ServiceSettings>>;
    readonly plans?: Readonly<Record<string, Plan>>;
    readonly callers?: Readonly<Record<string, Caller>>;
    readonly trustedProxies?: number;
    readonly trustForwardedHost?: boolean;
    readonly backendTls?: BackendTlsSettings;
    readonly dnsServers?: readonly string[];
}
interface Addresses {
    readonly listen: string;
    readonly internal?: string;
    readonly tls?: TlsSettings;
    readonly tcp?: Readonly<Record<string, string>>;
}
interface TlsSettings {
    readonly certFile: string;
    readonly keyFile: string;
    readonly clientCaFile?: string;
    readonly certificates?: readonly CertificateFiles[];
    readonly strictHosts?: boolean;
    readonly http2?: boolean;
}
interface CertificateFiles {
    readonly certFile: string;
    readonly keyFile: string;
}
interface BackendTlsSettings {
    readonly caFile?: string;
    readonly certFile?: string;
    readonly keyFile?: string;
}
interface Plan {
    readonly limit: number;
    readonly per: Period;
    readonly burst?: number;
    readonly priority?: Priority;
}
interface Caller {
    readonly plan: string;
    readonly keyHash: string;
}
interface ForwardingSettings {
    readonly maxConcurrent?: number;
    readonly timeoutMs?: number;
    readonly attempts?: number;
    readonly retry?: RetrySettings;
    readonly breaker?: BreakerSettings | false;
    readonly maxBodyBytes?: number;
}
interface RetrySettings {
    readonly statuses?: readonly number[];
    readonly afterTimeout?: boolean;
    readonly hedgeAfterMs?: number | false;
    readonly backoffMs?: number;
    readonly budget?: number;
}
interface BreakerSettings {
    readonly failureRate?: number;
    readonly minimumCalls?: number;
    readonly windowMs?: number;
    readonly openMs?: number;
}
interface RouteSettings extends ForwardingSettings, RouteCacheSettings {
    readonly service: string;
    readonly public?: boolean;
    readonly anonymousPlan?: string;
    readonly forwardPreflights?: boolean;
    readonly rewrite?: string;
    readonly fallback?: string;
    readonly share?: number;
    readonly shareBy?: string;
    readonly preserveHost?: boolean;
    readonly requestHeaders?: HeaderRules;
    readonly responseHeaders?: HeaderRules;
}
declare function readSettings(file: string): Settings;
interface GatewayOptions {
    readonly settings: Settings;
    readonly self?: string | undefined;
    readonly key?: Uint8Array | undefined;
    readonly servicesFile?: string | undefined;
    readonly ca?: string | undefined;
    readonly gossip?: Membership | undefined;
    readonly election?: Election | undefined;
    readonly lock?: string | undefined;
    readonly cache?: CacheOptions | undefined;
    readonly onProblem?: ((problem: string) => void) | undefined;
    readonly onAccess?: ((record: AccessRecord) => void) | undefined;
}
interface Gateway extends CacheControls, AsyncDisposable {
    readonly url: string;
    readonly internalUrl: string | undefined;
    status(): GatewayStatus;
    reload(settings: Settings): Promise<void>;
    drain(noticeMs: number): Promise<void>;
    close(): Promise<void>;
}
declare function openGateway(given: GatewayOptions): Promise<Gateway>;
interface SidecarSettings extends ForwardingSettings, ConnectionSettings {
    readonly services?: Readonly<Record<string, ServiceSettings>>;
    readonly outbound?: string;
    readonly inbound?: InboundSettings;
    readonly internal?: string;
    readonly tls?: MutualTlsSettings;
    readonly dnsServers?: readonly string[];
}
interface InboundSettings {
    readonly listen: string;
    readonly app: string;
    readonly healthCheck?: string | false;
}
interface MutualTlsSettings {
    readonly certFile: string;
    readonly keyFile: string;
    readonly caFile: string;
}
interface SidecarOptions {
    readonly settings: SidecarSettings;
    readonly gossip?: Membership | undefined;
    readonly onProblem?: ((problem: string) => void) | undefined;
    readonly onAccess?: ((record: AccessRecord) => void) | undefined;
}
interface Sidecar extends AsyncDisposable {
    readonly url: string;
    readonly inboundUrl: string | undefined;
    readonly internalUrl: string | undefined;
    status(): GatewayStatus;
    reload(settings: SidecarSettings): Promise<void>;
    drainInbound(noticeMs: number): Promise<void>;
    close(): Promise<void>;
}
declare function openSidecar(given: SidecarOptions): Promise<Sidecar>;
type GatewayErrorCode = "GATEWAY_INVALID_SETTINGS" | "GATEWAY_INVALID_TLS" | "GATEWAY_CANNOT_LISTEN" | "GATEWAY_NEEDS_RESTART" | "GATEWAY_CLOSED";
declare class GatewayError extends CodedError<GatewayErrorCode> {
    protected static override readonly codePrefix = "GATEWAY_";
    override readonly name = "GatewayError";
}
export { type AccessRecord, type Addresses, type BackendTlsSettings, type BreakerSettings, type CacheControls, type CacheOptions, type CachePolicy, type CacheSettings, type CacheStatus, type CacheStorageSettings, type Caller, type CertificateFiles, type ConnectionSettings, type Election, type Flow, type ForwardingSettings, type Gateway, GatewayError, type GatewayErrorCode, type GatewayOptions, type GatewayStatus, type HeaderRules, type HeldLock, type InboundSettings, type Membership, type MutualTlsSettings, type Outcome, type Plan, type PreloadOptions, type PreloadResult, type PurgeOptions, type PurgeResult, type PurgeTarget, type RetrySettings, type RouteCacheSettings, type RouteSettings, type ServiceSettings, type ServiceSource, type Settings, type Sidecar, type SidecarOptions, type SidecarSettings, type TlsSettings, openGateway, openSidecar, readSettings };
