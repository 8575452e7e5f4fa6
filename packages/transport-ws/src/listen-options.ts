/** Where a node or a door listens: on a port of its own, or on somebody's HTTP server. */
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
 * An HTTP or HTTPS server: the part of Node's that is used. It is not closed with what listens
 * here; close it afterwards, since it waits for its connections to end.
 */
export interface UpgradingServer {
  on(event: 'upgrade', listener: (...args: unknown[]) => void): unknown;
  off(event: 'upgrade', listener: (...args: unknown[]) => void): unknown;
  listeners(event: 'upgrade'): unknown[];
  address(): unknown;
}

/** What a server shows to those that dial `wss://`, in PEM. */
export interface ServerTls {
  readonly cert: string | Uint8Array;
  readonly key: string | Uint8Array;
}

/** A port of its own; 0 takes a free one. Host: @default '127.0.0.1' */
export interface OwnPort {
  readonly host?: string;
  readonly port: number;
  /**
   * Called at every connection: the certificate to show, and its private key. So certificates can
   * be replaced while this node runs. @default no TLS: the others dial `ws://`
   */
  readonly tls?: (() => ServerTls) | undefined;
}

/** The port of a server that is there already, which may speak TLS. */
export interface SharedServer {
  readonly server: UpgradingServer;
  /** Takes only requests for this path, such as `/door`. @default every path */
  readonly path?: string | undefined;
}

export type ListenOn = OwnPort | SharedServer;

/** With its host filled in. */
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

/** @throws {TypeError | RangeError} that names what is wrong. */
export function resolveListenOn(listen: ListenOn): ResolvedListenOn {
  if ('server' in listen) return checkOptions('listen', listen, SHARED);
  const { host = '127.0.0.1', ...others } = checkOptions('listen', listen, OWN);
  return { host, ...others };
}
