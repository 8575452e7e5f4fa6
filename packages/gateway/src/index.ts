export { type Gateway, type GatewayOptions, openGateway } from './assembly/open-gateway.ts';
export { openSidecar, type Sidecar, type SidecarOptions } from './assembly/open-sidecar.ts';
export type { CacheControls, CacheStatus, PurgeOptions, PurgeResult } from './cache/controls.ts';
export type { PreloadOptions, PreloadResult } from './cache/preloader.ts';
export type { PurgeTarget } from './cache/purge.ts';
export { GatewayError, type GatewayErrorCode } from './errors.ts';
export type { HeaderRules } from './http/header-rules.ts';
export type { AccessRecord } from './monitoring/access-log.ts';
export type { GatewayStatus } from './monitoring/internal-server.ts';
export type { Flow, Outcome } from './monitoring/metrics.ts';
export type { Election, HeldLock } from './peers/election.ts';
export type {
  CacheOptions,
  CachePolicy,
  CacheSettings,
  CacheStorageSettings,
  RouteCacheSettings,
} from './settings/cache-settings.ts';
export type { Membership, ServiceSettings, ServiceSource } from './settings/service-sources.ts';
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
} from './settings/settings.ts';
export type {
  InboundSettings,
  MutualTlsSettings,
  SidecarSettings,
} from './settings/sidecar-settings.ts';
