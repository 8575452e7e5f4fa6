/** The `listen` option: a dedicated port or a shared HTTP server. */
import {
  callable,
  checkOptions,
  type Fields,
  integer,
  name,
  narrowing,
  object,
  required,
  validator,
} from '@ds/internal';

/**
 * The subset of Node's HTTP or HTTPS server that this package uses. The transport does not close
 * it. Close it after the transport, because it waits for open connections.
 */
export interface UpgradingServer {
  /** Subscribes to upgrade requests. */
  on(event: 'upgrade', listener: (...args: unknown[]) => void): unknown;
  /** Removes a listener that `on` added. */
  off(event: 'upgrade', listener: (...args: unknown[]) => void): unknown;
  /** Returns the upgrade listeners, to tell whether another one may take a request. */
  listeners(event: 'upgrade'): unknown[];
  /** Returns the bound address, or `null` while the server is not listening. */
  address(): unknown;
}

/** The server's certificate and private key for `wss://`, in PEM. */
export interface ServerTls {
  /** The certificate, which must name the host that peers dial. */
  readonly cert: string | Uint8Array;
  /** The certificate's private key. */
  readonly key: string | Uint8Array;
}

/** A dedicated port, which closes with the transport. */
export interface OwnPort {
  /** The address to bind. @default '127.0.0.1' */
  readonly host?: string;
  /** The TCP port; 0 picks a free one. */
  readonly port: number;
  /**
   * Returns the certificate and private key. It is called for every connection, so certificates can
   * be rotated at runtime. @default no TLS; peers dial `ws://`
   */
  readonly tls?: () => ServerTls;
}

/**
 * An existing HTTP or HTTPS server to share. It is not closed with the transport.
 *
 * Upgrade requests for other paths are left to other listeners, and get a 404 if there are none. A
 * request that offers another protocol, such as the h2c of `curl --http2`, is served as an ordinary
 * request unless the server has an `'upgrade'` listener of your own. The server emits
 * `'connection'` (with TLS, `'secureConnection'`) again for that socket.
 */
export interface SharedServer {
  /** Your HTTP or HTTPS server, or a node's {@link WebSocketTransport.server}. */
  readonly server: UpgradingServer;
  /** Accepts only upgrade requests for this path, such as `/clients`. @default every path */
  readonly path?: string | undefined;
}

/** Where to listen: on a dedicated port or a shared server. */
export type ListenOn = OwnPort | SharedServer;

/** {@link OwnPort} with the default host applied. */
export type ResolvedPort = OwnPort & { readonly host: string };

export type ResolvedListenOn = ResolvedPort | SharedServer;

const OWN: Fields<OwnPort> = {
  host: name,
  port: required(integer(0, 65_535)),
  tls: narrowing(callable),
};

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
