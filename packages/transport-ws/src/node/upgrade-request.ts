/**
 * Extracts the client's details from the HTTP upgrade request, for `authenticate`.
 *
 * Browsers send cookies with cross-origin WebSocket requests too. To prevent cross-site WebSocket
 * hijacking, cookies from an untrusted origin are withheld, so that the request appears anonymous.
 *
 * Source: RFC 6265, section 4.2; RFC 6455, section 10.2.
 */

/** The HTTP request that opened a client's WebSocket. */
export interface UpgradeRequest {
  /** The path and query string. */
  readonly url: string;
  /** Headers with lower-case names. `cookie` is removed if the origin is untrusted. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** Undecoded cookie values by name. Empty if the origin is untrusted. */
  readonly cookies: Readonly<Record<string, string>>;
  /** The remote IP address. Behind a proxy, this is the proxy's address. */
  readonly address: string | undefined;
}

/** The subset of Node's `IncomingMessage` that is read. */
export interface RawRequest {
  readonly url?: string | undefined;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly socket: { readonly remoteAddress?: string | undefined; readonly encrypted?: boolean };
}

/** `origins` lists the origins trusted with cookies in addition to the server's own. */
export function readUpgradeRequest(
  { url = '/', headers, socket }: RawRequest,
  origins: readonly string[],
): UpgradeRequest {
  const isSecure = socket.encrypted === true || headers['x-forwarded-proto'] === 'https';
  // A page cannot forge this header, and it stays true if a proxy rewrites `Host`.
  const isSameOrigin = headers['sec-fetch-site'] === 'same-origin';
  const trusted = isSameOrigin || isTrusted(headers.origin, headers.host, isSecure, origins);
  const { cookie, ...others } = headers;
  return {
    url,
    headers: trusted ? headers : others,
    cookies: readCookies(trusted && typeof cookie === 'string' ? cookie : ''),
    address: socket.remoteAddress,
  };
}

function isTrusted(
  origin: unknown,
  host: unknown,
  isSecure: boolean,
  origins: readonly string[],
): boolean {
  // Browsers always send `Origin`, so a request without it is not from a web page.
  if (origin === undefined) return true;
  if (typeof origin !== 'string' || !URL.canParse(origin)) return false;
  const { protocol, host: own } = new URL(origin);
  // The origin must have our host. If we are reached over TLS, it must also be https, because a man
  // in the middle can forge an http page on our host.
  const isOwn = own === host && (protocol === 'https:' || !isSecure);
  return isOwn || origins.includes(origin);
}

function readCookies(header: string): Readonly<Record<string, string>> {
  const cookies: Record<string, string> = Object.create(null);
  for (const pair of header.split(';')) {
    const at = pair.indexOf('=');
    const name = pair.slice(0, Math.max(0, at)).trim();
    // The first occurrence wins, because it has the most specific path.
    if (name !== '') cookies[name] ??= pair.slice(at + 1).trim();
  }
  return cookies;
}
