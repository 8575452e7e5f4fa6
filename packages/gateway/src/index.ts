export type { AccessRecord } from './access-log.ts';
export type { CacheControls, CacheStatus, PurgeOptions, PurgeResult } from './cache/edge-cache.ts';
export type { PreloadOptions, PreloadResult } from './cache/preloader.ts';
export type { PurgeTarget } from './cache/purge.ts';
export type {
  CacheOptions,
  CachePolicy,
  CacheSettings,
  CacheStorageSettings,
  RouteCacheSettings,
} from './cache/settings.ts';
export type { Membership, ServiceSettings, ServiceSource } from './discovery/sources.ts';
export type { Election, HeldLock } from './election.ts';
export { GatewayError, type GatewayErrorCode } from './errors.ts';
export type { HeaderRules } from './header-rules.ts';
export type { GatewayStatus } from './internal-server.ts';
export type { Flow, Outcome } from './metrics.ts';
export { type Gateway, type GatewayOptions, openGateway } from './open-gateway.ts';
export { openSidecar, type Sidecar, type SidecarOptions } from './open-sidecar.ts';
export {
  type Addresses,
  type BackendTlsSettings,
  type BreakerSettings,
  type Caller,
  type CertificateFiles,
  type ConnectionSettings,
  type ForwardingSettings,
  type Plan,
  type RetrySettings,
  type RouteSettings,
  readSettings,
  type Settings,
  type TlsSettings,
} from './settings.ts';
export type { InboundSettings, MutualTlsSettings, SidecarSettings } from './sidecar-settings.ts';
