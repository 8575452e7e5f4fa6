/** The ways to name the backends of a service, and their validation. */
import { isIP } from 'node:net';
import { unescape as percentDecode } from 'node:querystring';
import {
  argument,
  arrayOf,
  checkOptions,
  type Fields,
  integer,
  name,
  type Validator,
  validator,
} from '@ds/internal';
import type { Backend } from '../backends/backend.ts';

/** A service's backends: a list of addresses such as `http://10.0.0.1:7001`, or a source of them. */
export type ServiceSettings = readonly string[] | ServiceSource;

/** Where to find a service's backends. It has exactly one of `backends`, `dns`, `srv`, `gossip`. */
export interface ServiceSource {
  /**
   * Addresses with `http`, `https` or, for a TCP listener, `tcp`, and without a path. The
   * credentials in `http://user:password@host` are sent with requests that have no `Authorization`.
   */
  readonly backends?: readonly string[];
  /** Such as `http://orders.internal:8080`. Each A or AAAA record of the name is a backend. */
  readonly dns?: string;
  /**
   * Such as `http://_api._tcp.orders.internal`. Each SRV record names backends, with their port,
   * weight and priority.
   */
  readonly srv?: string;
  /** The live members of the `gossip` option whose metadata has this `service`, at their `url`. */
  readonly gossip?: string;
  /** How often `dns` or `srv` is resolved. @default 5_000 */
  readonly refreshMs?: number;
  /**
   * The path that is polled twice per second, or `false` for no checks. A status below 500 passes.
   * A `tcp` backend passes if it accepts a connection.
   * @default '/ready'
   */
  readonly healthCheck?: string | false;
}

export type Services = Readonly<Record<string, ServiceSettings>>;

/** The part of `@ds/gossip` that discovery needs. */
export interface Membership {
  /** The live members. */
  members(): readonly { readonly metadata: Readonly<Record<string, string>> }[];
}

/** The canonical spelling of a backend's address, or undefined if it is none. */
export function addressOf(value: unknown): string | undefined {
  const text = typeof value === 'string' ? value.trim() : '';
  if (!/^(https?|tcp):\/\/[^/?#@\s]+\/?$/i.test(text) || !URL.canParse(text)) return undefined;
  const { protocol, host } = new URL(text);
  return `${protocol}//${host}`;
}

export const BACKEND: Validator<string> = validator(
  'an address such as "http://10.0.0.1:7001", with http, https or tcp and no path',
  (value) => /^http|:\d+$/.test(addressOf(value) ?? ''),
  'string',
);

const CREDENTIALS = /^(\s*https?:\/\/)[^/?#\s]*@/i;

/** An entry of `backends`, which alone may have credentials. */
const LISTED: Validator<string> = {
  ...BACKEND,
  accepts: (value) =>
    typeof value === 'string' && BACKEND.accepts(value.replace(CREDENTIALS, '$1')),
};

/** The credentials stay out of the address, which appears in logs and in the status. */
export function listedBackend(url: string): Backend {
  const address = addressOf(url.replace(CREDENTIALS, '$1'))!;
  const { username, password } = new URL(url.trim());
  if (username === '' && password === '') return { address };
  const pair = Buffer.from(percentDecode(`${username}:${password}`));
  return { address, authorization: `Basic ${pair.toString('base64')}` };
}

export const DNS_SERVERS: Validator<readonly string[]> = {
  words: 'a list of IP addresses with optional ports, such as ["10.0.0.2", "127.0.0.1:8600"]',
  accepts: (value) =>
    arrayOf(name).accepts(value) &&
    (value as string[]).length > 0 &&
    (value as string[]).every((server) => {
      const [, v6, v4, port] = /^(?:\[(.+)\]|([\d.]+)):(\d+)$/.exec(server) ?? [];
      return isIP(server) > 0 || (isIP(v6 ?? v4 ?? '') > 0 && integer(1, 65_535).accepts(+port!));
    }),
};

export const HEALTH_CHECK: Validator<string | false> = validator(
  'a path that starts with /, or false',
  (value) => value === false || (typeof value === 'string' && /^\/[!-~]*$/.test(value)),
  'string',
);

const SOURCE: Fields<ServiceSource> = {
  backends: validator('a list of addresses', Array.isArray),
  dns: { ...BACKEND, words: 'a URL without a path, such as "http://orders.internal:8080"' },
  srv: validator(
    'a URL without a port or path, such as "http://_api._tcp.orders.internal"',
    (value) => !/^$|:\d+$/.test(addressOf(value) ?? ''),
    'string',
  ),
  gossip: name,
  refreshMs: integer(100, 86_400_000),
  healthCheck: HEALTH_CHECK,
};

const KINDS = ['backends', 'dns', 'srv', 'gossip'] as const;

export function sourceOf(service: ServiceSettings): ServiceSource {
  return Array.isArray(service) ? { backends: service } : (service as ServiceSource);
}

/** @throws {TypeError | RangeError} naming the service and its field */
export function checkServices(services: Services): void {
  for (const [id, service] of Object.entries(services)) {
    const who = `service '${id}'`;
    if (Object(service) !== service) {
      throw new TypeError(`${who} must be a list of addresses, such as ["http://10.0.0.1:7001"]`);
    }
    const source = checkOptions(who, sourceOf(service), SOURCE);
    if (KINDS.filter((kind) => source[kind] !== undefined).length !== 1) {
      throw new TypeError(`${who} must have exactly one of ${KINDS.join(', ')}`);
    }
    for (const backend of source.backends ?? []) argument(`${who}: a backend`, backend, LISTED);
  }
}
