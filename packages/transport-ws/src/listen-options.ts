/** The `listen` option: a dedicated port or a shared HTTP server. */
import {
  callable,
  checkOptions,
  type Fields,
  integer,
  name,
  object,
  required,
  validator,
} from '@ds/internal';

/**
 * The subset of Node's HTTP or HTTPS server that this package uses. The transport does not close
 * it. Close it after the transport, because it waits for open connections.
 */
export interface UpgradingServer {
  on(event: 'upgrade', listener: (...args: unknown[]) => void): unknown;
  off(event: 'upgrade', listener: (...args: unknown[]) => void): unknown;
  listeners(event: 'upgrade'): unknown[];
  address(): unknown;
}

/** The server's certificate and private key for `wss://`, in PEM. */
export interface ServerTls {
  readonly cert: string | Uint8Array;
  readonly key: string | Uint8Array;
}

/** A dedicated port; 0 picks a free one. `host` defaults to '127.0.0.1'. */
export interface OwnPort {
  readonly host?: string;
  readonly port: number;
  /**
   * Returns the certificate and private key. It is called for every connection, so certificates can
   * be rotated at runtime. @default no TLS; peers dial `ws://`
   */
  readonly tls?: (() => ServerTls) | undefined;
}

/** An existing HTTP or HTTPS server to share. */
export interface SharedServer {
  readonly server: UpgradingServer;
  /** Accepts only upgrade requests for this path, such as `/clients`. @default every path */
  readonly path?: string | undefined;
}

export type ListenOn = OwnPort | SharedServer;

/** {@link OwnPort} with the default host applied. */
export type ResolvedPort = OwnPort & { readonly host: string };

export type ResolvedListenOn = ResolvedPort | SharedServer;

const OWN: Fields<OwnPort> = { host: name, port: required(integer(0, 65_535)), tls: callable };

const SHARED: Fields<SharedServer> = {
  server: required(object<UpgradingServer>('an HTTP server', 'on', 'off', 'listeners', 'address')),
  path: validator("a path that begins with '/'", beginsWithSlash, 'string'),
};

function beginsWithSlash(path: unknown): boolean {
  return typeof path === 'string' && path.startsWith('/');
}

/** @throws {TypeError | RangeError} naming the invalid option. */
export function resolveListenOn(listen: ListenOn): ResolvedListenOn {
  if ('server' in listen) return checkOptions('listen', listen, SHARED);
  const { host = '127.0.0.1', ...others } = checkOptions('listen', listen, OWN);
  return { host, ...others };
}
