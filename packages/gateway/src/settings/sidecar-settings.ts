/** The settings file of a sidecar. */
import { checkOptions, type Fields, name, narrowing, object, required } from '@ds/internal';
import {
  BACKEND,
  checkServices,
  DNS_SERVERS,
  HEALTH_CHECK,
  type ServiceSettings,
} from './service-sources.ts';
import {
  ADDRESS,
  CONNECTION_FIELDS,
  type ConnectionSettings,
  checkForwarding,
  FORWARDING_FIELDS,
  type ForwardingSettings,
  NAMED,
} from './settings.ts';

/** The settings of a sidecar. They are plain JSON. */
export interface SidecarSettings extends ForwardingSettings, ConnectionSettings {
  /**
   * The services that the program calls, each below `/NAME` of the outbound listener. A name has
   * letters, digits, `-`, `_` and `.`.
   */
  readonly services?: Readonly<Record<string, ServiceSettings>>;
  /**
   * The `host:port` for the program's calls. It must be on loopback, because its callers use the
   * sidecar's certificate. @default '127.0.0.1:0', a free port
   */
  readonly outbound?: string;
  /** Accepts calls to the program. @default none */
  readonly inbound?: InboundSettings;
  /** The `host:port` for `/live`, `/ready`, `/metrics` and `/status`. @default none */
  readonly internal?: string;
  /** Mutual TLS for the inbound listener and for `https` backends. */
  readonly tls?: MutualTlsSettings;
  /** Name servers for `dns` and `srv` services, as `IP` or `IP:port`. @default the system's */
  readonly dnsServers?: readonly string[];
}

/** How a sidecar passes calls to its program. */
export interface InboundSettings {
  /** The `host:port` for other services. */
  readonly listen: string;
  /** The program's own address, such as `http://127.0.0.1:3000`. */
  readonly app: string;
  /** The program's path that decides the sidecar's readiness, or `false`. @default '/ready' */
  readonly healthCheck?: string | false;
}

/** PEM files, which are reloaded within a second of a change. */
export interface MutualTlsSettings {
  /** This service's certificate, as a server and as a client. */
  readonly certFile: string;
  /** Its unencrypted private key. */
  readonly keyFile: string;
  /** The CAs of all other services. No other CA is trusted. */
  readonly caFile: string;
}

const SETTINGS: Fields<SidecarSettings> = {
  services: NAMED,
  outbound: {
    ...ADDRESS,
    words: "'host:port' on loopback, such as '127.0.0.1:15001'",
    accepts: (value) =>
      ADDRESS.accepts(value) && /^(127(\.\d+){3}|localhost|\[::1\]):\d+$/.test(value as string),
  },
  inbound: object('an object'),
  internal: ADDRESS,
  tls: narrowing(object('an object')),
  dnsServers: DNS_SERVERS,
  ...FORWARDING_FIELDS,
  ...CONNECTION_FIELDS,
};
const INBOUND: Fields<InboundSettings> = {
  listen: required(ADDRESS),
  app: required({ ...BACKEND, words: 'an address such as "http://127.0.0.1:3000"' }),
  healthCheck: HEALTH_CHECK,
};
const TLS: Fields<MutualTlsSettings> = {
  certFile: required(name),
  keyFile: required(name),
  caFile: required(name),
};

/** @throws {TypeError | RangeError} naming the invalid field */
export function checkSidecarSettings(who: string, settings: SidecarSettings): void {
  const checked = checkOptions(who, settings, SETTINGS);
  const { services = {}, inbound, tls } = checked;
  if (inbound) checkOptions('inbound', inbound, INBOUND);
  if (tls) checkOptions('tls', tls, TLS);
  checkForwarding(who, checked);
  checkServices(services);
  for (const id of Object.keys(services)) {
    if (/^\w[\w.-]*$/.test(id)) continue;
    throw new RangeError(`service '${id}': its name must be letters, digits and - _ .`);
  }
  if (!inbound && Object.keys(services).length === 0) {
    throw new TypeError(`${who} must have services, inbound, or both`);
  }
}
